import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';
import { install, start } from './start.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The folder with the keys and the address of the running machine. */
    machine: string;
  }
}

/** One machine for the whole run: a new one, or the one that `keep.ts` keeps in `BASCULE_NODE_MACHINE`. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const kept = process.env['BASCULE_NODE_MACHINE'];
  const folder = kept ? resolve(kept) : throwAwayFolder();
  const end = await (kept ? takeTurn(folder) : start(folder));
  try {
    await install(folder);
  } catch (error) {
    await end();
    throw error;
  }
  project.provide('machine', folder);
  return end;
}

function throwAwayFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-node-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Each run installs its own program, so runs on a kept machine take turns. The lock ends with this process. */
async function takeTurn(folder: string): Promise<() => Promise<void>> {
  const holder = spawn('flock', [join(folder, 'address.json'), 'sh', '-c', 'echo; exec cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await Promise.race([once(holder.stdout, 'data'), once(holder, 'close')]);
  if (holder.exitCode !== null)
    throw new Error(`No machine is kept in ${folder}. test/system/emulated-node/keep.ts starts one.`);
  return async () => void holder.stdin.end();
}
