import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mounted, nodeWith } from '../../adapters/ssh/agent/storage-node.ts';
import { openTestNode } from '../../adapters/ssh/agent/test-node.ts';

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

test('on a share that is mounted read-only, only the guests that would write a disk file count', async ({ skip }) => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-shares-'));
  const share = join(folder, 'nas');
  for (const vmid of [101, 102, 103, 104, 200]) {
    mkdirSync(join(share, 'images', String(vmid)), { recursive: true });
    writeFileSync(join(share, 'images', String(vmid), 'disk.raw'), '');
  }
  const script = 'mount --bind -o ro "$0" "$0" && echo mounted && exec sleep 600';
  const holder = spawn('unshare', ['--mount', 'sh', '-c', script, share], { stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => {
    holder.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (holder.exitCode !== null) {
    console.log('skipped: no mount namespace');
    skip();
  }
  const node = openTestNode({ programs: { stat: '/bin/true' } });
  const files = {
    '/proc/self/mountinfo': mounted('/mnt/pve/nas'),
    '/etc/pve/storage.cfg': 'nfs: nas\n\tserver nas\n\texport /a\n',
    '/etc/pve/lxc/101.conf': 'rootfs: nas:101/disk.raw,size=8G\n',
    '/etc/pve/lxc/102.conf': 'rootfs: local:102/disk.raw\nmp0: nas:102/disk.raw,mp=/a,ro=1\n',
    '/etc/pve/lxc/103.conf': 'rootfs: local:103/disk.raw\nmp0: /mnt/pve/nas/images/103,mp=/a\n',
    '/etc/pve/lxc/104.conf': 'rootfs: nas:104/disk.raw\ntemplate: 1\n',
    '/etc/pve/qemu-server/200.conf': 'scsi0: nas:104/disk.raw/200/disk.raw,size=8G\n',
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(node.folder, 'machine', path)), { recursive: true });
    writeFileSync(join(node.folder, 'machine', path), text);
  }
  mkdirSync(join(node.folder, 'machine/mnt/pve'), { recursive: true });
  symlinkSync(`/proc/${holder.pid}/root${share}`, join(node.folder, 'machine/mnt/pve/nas'));
  const { answer } = await node.ask('system.facts', { ask: { shares: {} } });
  expect(answer.result.answers.shares.facts.mounts).toMatchObject([{ state: 'ok', unwritable: [101, 200] }]);
});
