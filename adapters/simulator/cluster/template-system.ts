import type { SimulatedGuest } from './state.ts';
import type { TaskRun } from './tasks.ts';
import type { World } from './world.ts';

const DISTRIBUTIONS = [
  { file: /\/alpine-/, ostype: 'alpine' },
  { file: /\/(rockylinux|almalinux|centos)-/, ostype: 'centos', systemd: 252 },
  { file: /\/ubuntu-/, ostype: 'ubuntu', systemd: 255 },
  { file: /\/debian-12-/, ostype: 'debian', systemd: 252 },
];
const DEBIAN_13 = { ostype: 'debian', systemd: 257 };

/** Proxmox detects all this in the unpacked files. Here the name of the template tells it. */
export function systemOfTemplate(volid: string): { arch: string; ostype: string; systemd: number | undefined } {
  const { ostype, systemd } = DISTRIBUTIONS.find(({ file }) => file.test(volid)) ?? DEBIAN_13;
  return { arch: volid.includes('_arm64.') ? 'arm64' : 'amd64', ostype, systemd };
}

/** Proxmox warns when it creates such a container, and at each start (pve-container 6.0.19, source). */
export function warnWithoutNesting({ pve }: World, { config, systemd }: SimulatedGuest, run: TaskRun): void {
  if (pve === '8.4' || systemd === undefined || String(config.features).includes('nesting=1')) return;
  run.warn(`Systemd ${systemd} detected. You may need to enable nesting.`);
}
