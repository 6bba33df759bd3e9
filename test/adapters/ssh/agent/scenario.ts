import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from 'vitest';
import { openManyCalls } from '../../../system/node/many-calls.ts';
import { type Answered, type NodeWorld, OPEN_CONFIG, openNode } from './world.ts';

/**
 * Tables of what the real node program refuses. Perl compiles it once for a file of tests, and each call is a process
 * of its own, so a case takes milliseconds.
 */

/** A text is a file, and below `tools/` a shell script. In both, `$NODE` is the folder of the test's node. */
type Entry = string | ((path: string) => unknown);
/** By the path in the node's folder. `root` is the container's `/` there, and `machine` is the node's. */
export type Given = Readonly<Record<string, Entry>>;
export type Call = readonly [verb: string, args: object, mode?: string, archive?: Uint8Array];

const remove = (path: string) => rmSync(path, { recursive: true, force: true });
const replacing = (make: (path: string) => void) => (path: string) => {
  remove(path);
  make(path);
};
export const GONE: Entry = remove;
export const FOLDER: Entry = replacing((path) => mkdirSync(path, { mode: 0o755 }));
export const link = (target: string): Entry => replacing((path) => symlinkSync(target, path));
export const withMode = (mode: number, entry: Entry): Entry => {
  return (path) => {
    make(path, entry);
    chmodSync(path, mode);
  };
};
/** A program that fails with these words. */
export const failing = (words: string, code = 1): string => `echo "${words}" >&2; exit ${code}`;
/** A program that is still at work when its time is up. */
export const HANGING = 'while echo >> $NODE/tools/late; do sleep 0.05; done';
/** The system call fails for whatever has this text in its path. */
export const breaking = (call: string, text = ''): Given => ({ [`tools/fails-${call}`]: withMode(0o644, text) });

const STAND_INS = ['pct', 'lxc-attach', 'lxc-info', 'zfs', 'ha-manager', 'pvesh', 'ping'];

/** A stand-in runs these commands in place of each call that has the words. */
export const instead = (tool: string, words: string, commands: string): Given => ({
  [`tools/${tool}`]: `case " $* " in *' ${words} '*) ${commands}; exit ;; esac; exec $NODE/${tool} "$@"`,
});
export const inContainer = (words: string, commands: string): Given => instead('lxc-attach', words, commands);

export const CT = 'guests/103.conf';
export const CT_CONFIG = 'hostname: web\nrootfs: local-zfs:subvol-103-disk-0,size=8G\nunprivileged: 1\n';
export const VOLUME = 'rpool/data/subvol-103-disk-0';
export const STOPPED: Given = { state: 'STOPPED\n' };

export const allowing = (more: object): Given => ({ 'bascule-node.json': JSON.stringify({ ...OPEN_CONFIG, ...more }) });

/** Another process holds the lock of this file until the test ends. */
export async function holdLock(path: string): Promise<void> {
  const program = '$| = 1; open my $lock, ">", shift or die; flock $lock, 2 or die; print "held"; <STDIN>';
  const holder = spawn('/usr/bin/perl', ['-e', program, path]);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, 'data');
}

export let node: NodeWorld;
let send: (request: Uint8Array) => Promise<string>;

function make(path: string, entry: Entry): unknown {
  if (typeof entry !== 'string') return entry(path);
  return writeFileSync(path, entry.replaceAll('$NODE', node.folder), { mode: 0o644 });
}

/** Makes the entries one after the other. */
export async function give(given: Given): Promise<void> {
  for (const [name, entry] of Object.entries(given)) {
    const path = join(node.folder, name);
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    await make(
      path,
      name.startsWith('tools/') && typeof entry === 'string' ? withMode(0o755, `#!/bin/sh\n${entry}\n`) : entry,
    );
  }
}

/** Each test of the file that calls this begins with a node that has these entries, and on which CT 103 runs. */
export function eachTestHasNode(common: Given, settings: Record<string, unknown> = {}): void {
  let stop: () => void;
  beforeAll(async () => {
    node = openNode({ programs: {}, ...settings });
    const self = join(node.folder, 'self.pl');
    node.write(
      'self.pl',
      `$main::TEST_NODE = q(${node.folder});
      require q(${import.meta.dirname}/surroundings.pl);
      local @ARGV = (q(${node.settings.self}), q(${JSON.stringify({ ...node.settings, self })}));
      require q(${import.meta.dirname}/harness.pl);`,
    );
    for (const tool of STAND_INS) await give({ [`tools/${tool}`]: `exec $NODE/${tool} "$@"` });
    await give({ [CT]: CT_CONFIG, ...common });
    cpSync(node.folder, `${node.folder}.new`, { recursive: true, verbatimSymlinks: true });
    send = openManyCalls(self, (kill) => {
      stop = kill;
    });
  });
  beforeEach(() => {
    // Perl may still be reading these two.
    const isKept = (path: string) => /\/(self\.pl|bascule-node)$/.test(path);
    for (const name of readdirSync(node.folder)) if (!isKept(`/${name}`)) remove(join(node.folder, name));
    cpSync(`${node.folder}.new`, node.folder, {
      recursive: true,
      verbatimSymlinks: true,
      filter: (path) => !isKept(path),
    });
  });
  afterAll(() => {
    stop();
    node.remove();
    remove(`${node.folder}.new`);
  });
}

async function ask(...[verb, args, mode = 'run', archive]: Call): Promise<Answered['answer']> {
  const request = Buffer.from(JSON.stringify({ v: 1, id: 'run-1', verb, mode, args }));
  const parts = archive ? [Buffer.from(`+${request.length}\n`), request, archive] : [request];
  return JSON.parse(await send(Buffer.concat(parts)));
}

/** The result of a call that must succeed. */
export async function resultOf(...call: Call): Promise<Answered['answer']> {
  const { error, result } = await ask(...call);
  expect(error).toBeUndefined();
  return result;
}

/** The program itself, and what every call or stand-in writes. */
const NO_EFFECT = /^(bascule-node|syslog|calls|locks|tools)$/;

/** Every file, link and folder of the node and its guests, with owner, mode and content. */
export function everything(folder = ''): Record<string, string> {
  const found: Record<string, string> = {};
  for (const name of readdirSync(join(node.folder, folder))) {
    const relative = join(folder, name);
    if (NO_EFFECT.test(relative)) continue;
    const path = join(node.folder, relative);
    const stat = lstatSync(path);
    found[relative] = `${stat.uid} ${stat.mode.toString(8)} `;
    if (stat.isFile()) found[relative] += readFileSync(path, 'latin1');
    if (stat.isSymbolicLink()) found[relative] += readlinkSync(path);
    if (stat.isDirectory()) Object.assign(found, everything(relative));
  }
  return found;
}

/** `KIND: words`, where the words are a part of the reason. */
type Refusal = `${string}: ${string}`;

/** Expects a failure, which may come after a part of the work. */
export async function expectFailure(call: Call, refusal: Refusal, given: Given = {}): Promise<void> {
  await give(given);
  const [kind, ...words] = refusal.split(': ');
  const why = expect.stringContaining(words.join(': ').replaceAll('$NODE', node.folder));
  expect(await ask(...call)).toMatchObject({ ok: false, error: { kind, why } });
}

/** Expects the refusal, and that no file of the node or of a guest has changed. */
export async function expectRefusal(call: Call, refusal: Refusal, given: Given = {}): Promise<void> {
  await give(given);
  const before = everything();
  await expectFailure(call, refusal);
  expect(everything()).toEqual(before);
}

export type Row = [name: string, given: Given, call: Call, refusal: Refusal];
