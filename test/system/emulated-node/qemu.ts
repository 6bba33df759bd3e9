import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { RootShell } from './root-shell.ts';

/** The disks of the pools, by their serial numbers. */
export const POOL_DISKS = ['RPOOL0001', 'RPOOL0002', 'TANK00001'];

const BOOT_MINUTES = 15;

export interface Hardware {
  /** The folder with the system disk, the kernel and its initrd. */
  readonly system: string;
  /** The folder with the disks of the pools. */
  readonly pools: string;
  /** Only the build writes to the pools' own files, and it reads the system of containers from this archive. */
  readonly template?: string;
}

export interface Booted {
  readonly port: number;
  readonly root: RootShell;
  stop(): Promise<void>;
}

/** Boots the machine and logs in. Root's key and the log of the console are written to `folder`. */
export async function boot(hardware: Hardware, folder: string): Promise<Booted> {
  const key = makeKey(join(folder, 'root'));
  const port = await freePort();
  const log = join(folder, 'console.log');
  const flags = [...computer(hardware, key, log), ...disks(hardware), ...network(port)];
  // The kernel ends QEMU when this process ends, however it does.
  const qemu = spawn('setpriv', ['--pdeathsig', 'KILL', 'qemu-system-x86_64', ...flags], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const ended = new Promise((resolve) => qemu.once('close', resolve));
  const stop = async () => {
    qemu.kill('SIGKILL');
    await ended;
  };

  const end = performance.now() + BOOT_MINUTES * 60_000;
  while (qemu.exitCode === null && qemu.signalCode === null && performance.now() < end) {
    const root = await RootShell.open(port, join(folder, 'root')).catch(() => undefined);
    if (root) return { port, root, stop };
    await sleep(1000);
  }
  await stop();
  const said = existsSync(log) ? readFileSync(log, 'utf8').slice(-3000) : '';
  throw new Error(`The machine did not come up. The end of its console:\n${said}`);
}

/** Makes a pair of keys, and returns the public one without its type. */
export function makeKey(file: string): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'test', '-f', file]);
  return readFileSync(`${file}.pub`, 'utf8').split(' ')[1]!;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** Some virtual hosts have /dev/kvm on a CPU that cannot run guests. Where KVM does not open, QEMU takes the next. */
function accelerators(): string[] {
  const capable = /^flags.*\b(vmx|svm)\b/m.test(readFileSync('/proc/cpuinfo', 'utf8'));
  return [...(capable ? ['-accel', 'kvm'] : []), '-accel', 'tcg'];
}

/** A reboot starts the same kernel again, and the disks keep what was written. A panic stays on the console. */
function computer({ system }: Hardware, key: string, log: string): string[] {
  const commandLine = [
    'console=ttyS0 net.ifnames=0',
    // These only cost time in a machine that is thrown away.
    'quiet mitigations=off norandmaps apparmor=0 init_on_alloc=0 cryptomgr.notests zfs.zfs_arc_max=536870912',
    `root_key=${key}`,
  ];
  return [
    ...accelerators(),
    ...['-nodefaults', '-display', 'none', '-serial', `file:${log}`],
    // QEMU's plainest CPU, as many virtual machines have it: the bot must run without SSE4.1.
    ...['-cpu', 'qemu64', '-smp', '2', '-m', '3072', '-device', 'virtio-rng-pci'],
    ...['-kernel', join(system, 'vmlinuz'), '-initrd', join(system, 'initrd'), '-append', commandLine.join(' ')],
  ];
}

/** With `snapshot=on` QEMU writes to an overlay that has no name, so nothing is left of it. */
function disks({ system, pools, template }: Hardware): string[] {
  const drive = (file: string, more: string) => ['-drive', `file=${file.replaceAll(',', ',,')},format=raw,${more}`];
  return [
    ...drive(join(system, 'system.img'), 'if=virtio,snapshot=on'),
    ...(template ? drive(template, 'if=virtio,readonly=on') : []),
    ...['-device', 'virtio-scsi-pci'],
    ...POOL_DISKS.flatMap((serial) => [
      ...drive(join(pools, `${serial}.img`), `if=none,id=${serial},cache=unsafe,snapshot=${template ? 'off' : 'on'}`),
      ...['-device', `scsi-hd,drive=${serial},serial=${serial}`],
    ]),
  ];
}

/** The machine reaches nothing, not even the host. The host reaches its sshd, from loopback alone. */
function network(port: number): string[] {
  return [
    ...['-netdev', `user,id=net,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:${port}-:22`],
    ...['-device', 'virtio-net-pci,netdev=net,romfile='],
  ];
}
