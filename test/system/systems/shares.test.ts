import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mounted, nodeWith } from '../../adapters/ssh/agent/storage-node.ts';

/** A mount that really hangs: FUSE, whose server is stopped. Only the list of mounts calls it NFS. */

test('a mount whose server stands still hangs alone, each time it is asked, and works again', async ({ skip }) => {
  const lacking = (why: string) => {
    console.log(`skipped: ${why}`);
    skip();
  };
  if (spawnSync('unshare', ['--mount', 'bindfs', '--version']).status !== 0)
    lacking('no bindfs, or no mount namespace');
  const folder = mkdtempSync(join(tmpdir(), 'bascule-shares-'));
  const [from, to] = [join(folder, 'from'), join(folder, 'été 1')];
  for (const path of [join(from, 'there'), to]) mkdirSync(path, { recursive: true });
  // In a namespace of its own, nobody else can hang on it, and it goes with its server.
  const server = spawn('unshare', ['--mount', 'bindfs', '-f', from, to], { stdio: 'ignore' });
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });
  const share = `/proc/${server.pid}/root${to}`;
  await expect.poll(() => server.exitCode !== null || existsSync(`${share}/there`), { timeout: 20_000 }).toBe(true);
  if (server.exitCode !== null) lacking('FUSE cannot be mounted here');

  const ask = nodeWith(
    { '/proc/self/mountinfo': mounted(share) + mounted(from) },
    { programs: { stat: '/usr/bin/stat' } },
  );
  const states = async () => {
    const mounts: { path: string; state: string }[] = (await ask('shares')).facts.mounts;
    return [share, from].map((one) => mounts.find(({ path }) => path === one)?.state);
  };
  expect(await states()).toEqual(['ok', 'ok']);
  server.kill('SIGSTOP');
  expect(await states()).toEqual(['hangs', 'ok']);
  expect(await states()).toEqual(['hangs', 'ok']);
  server.kill('SIGCONT');
  expect(await states()).toEqual(['ok', 'ok']);
});
