import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { NodeWorld } from '../../adapters/ssh/agent/world.ts';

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
chroot . sh -ec "$0"
exec chroot . sh -c 'while :; do qemu-ga -m unix-listen -p /run/qga.sock -t /run -b ${BLOCKED} &
  echo $! > /run/qga.pid; wait; sleep 0.1; done'`;

/** What SSH access needs. Its sshd listens in a network that nothing can reach. */
export const WITH_SSHD = `mkdir -p /etc/ssh /etc/pam.d /etc/sudoers.d /home /root /run/sshd
cd /etc
printf '%s\\n' root:x:0:0::/root:/bin/sh sshd:x:100:0::/run/sshd:/bin/false > passwd
echo root:x:0: > group
echo '@includedir /etc/sudoers.d' > sudoers
printf '%s required pam_permit.so\\n' auth account session > pam.d/other
touch shadow login.defs
ssh-keygen -q -t ed25519 -N '' -f ssh/key
echo 'HostKey /etc/ssh/key' > ssh/sshd_config
/usr/sbin/sshd`;

/** Gives a node the config of a VM, and returns the path at which Proxmox has the socket of its agent. */
export function addVm(node: NodeWorld, vmid: number, config = ''): string {
  const configs = ['nodes/ovh1/qemu-server', 'machine/etc/pve/qemu-server'];
  for (const folder of ['tools', 'vmpids', ...configs]) mkdirSync(join(node.folder, folder), { recursive: true });
  for (const folder of configs) node.write(`${folder}/${vmid}.conf`, `agent: 1\n${config}`);
  return join(node.folder, `vmpids/${vmid}.qga`);
}

/**
 * Gives a node a VM that is a real qemu-guest-agent in namespaces of its own. An agent that is killed starts again.
 * The script `setUp` runs in the VM first. Without `hasSocket`, only `qm` reaches the agent.
 */
export async function startBoxedAgent(
  node: NodeWorld,
  vmid: number,
  { setUp = ':', config = '', hasSocket = true } = {},
) {
  const namespaces = ['--mount', '--pid', '--net', '--ipc', '--uts', '--fork', '--kill-child'];
  const box = spawn('unshare', [...namespaces, 'sh', '-c', BOOT, setUp], { cwd: node.folder, stdio: 'ignore' });
  const ended = once(box, 'exit');
  const stop = async () => {
    box.kill('SIGKILL');
    await ended;
  };
  const root = `/proc/${box.pid!}/cwd/vm`;
  const socket = `${root}/run/qga.sock`;
  const socketOnNode = addVm(node, vmid, config);
  if (hasSocket) symlinkSync(socket, socketOnNode);
  const qm = readFileSync(new URL('../emulated-node/guest/qm', import.meta.url), 'utf8');
  writeFileSync(join(node.folder, 'tools/qm'), qm.replace('/run/qemu-server/$vmid.qga', socket), { mode: 0o755 });
  for (let tries = 0; tries < 400; tries += 1) {
    if (existsSync(socket)) return { root, stop };
    await pause(50);
  }
  await stop();
  throw new Error('the guest agent did not start');
}
