import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import type { NodeWorld } from '../../bascule-node/world.ts';

/** The agent shares this machine's kernel, and must not halt it, freeze it or set its clock. */
const BLOCKED = 'shutdown suspend-disk suspend-ram suspend-hybrid fsfreeze-freeze fsfreeze-freeze-list set-time'
  .split(' ')
  .map((name) => `guest-${name}`)
  .join();

/** It has two disks, `/` and a small `/var`, and this machine's /usr read-only. What is in /opt/sbin comes first in its PATH. */
const BOOT = `set -e
disk() { truncate -s $2 $1.img; mkfs.ext4 -q $1.img; mkdir $3; mount -o loop $1.img $3; }
disk first 64M vm
disk second 4M vm/var
cd vm
mkdir -p usr proc sys dev run opt/sbin
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
touch dev/null
mount --bind /dev/null dev/null
mount --bind -o ro /usr usr
mount --bind opt usr/local
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs tmpfs run
exec chroot . sh -c 'while :; do qemu-ga -m unix-listen -p /run/qga.sock -t /run -b ${BLOCKED} &
  echo $! > /run/qga.pid; wait; sleep 0.1; done'`;

/** Gives a node a VM that is a real qemu-guest-agent in namespaces of its own. An agent that is killed starts again. */
export async function startBoxedAgent(node: NodeWorld, vmid: number) {
  const namespaces = ['--mount', '--pid', '--net', '--ipc', '--uts', '--fork', '--kill-child'];
  const box = spawn('unshare', [...namespaces, 'sh', '-c', BOOT], { cwd: node.folder, stdio: 'ignore' });
  const ended = once(box, 'exit');
  const stop = async () => {
    box.kill('SIGKILL');
    await ended;
  };
  const root = `/proc/${box.pid!}/cwd/vm`;
  for (const folder of ['tools', 'nodes/ovh1/qemu-server']) mkdirSync(join(node.folder, folder), { recursive: true });
  node.write(`nodes/ovh1/qemu-server/${vmid}.conf`, 'agent: 1\n');
  const qm = readFileSync(new URL('../../node/guest/qm', import.meta.url), 'utf8');
  const socket = `${root}/run/qga.sock`;
  writeFileSync(join(node.folder, 'tools/qm'), qm.replace('/run/qemu-server/$vmid.qga', socket), { mode: 0o755 });
  try {
    await vi.waitUntil(() => existsSync(socket), 20_000);
  } catch (error) {
    await stop();
    throw error;
  }
  return { root, stop };
}
