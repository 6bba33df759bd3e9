import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { NeedrestartAnswer, PackageUpdate, RepositoryState } from '../../../src/core/node-program/node-updates.ts';
import { runsPve93 } from '../cluster/versions.ts';
import type { World } from '../cluster/world.ts';

/** The packages of each node. Tests and the demo's switches change the object that `packagesOf` returns. */

export interface SimulatedUpgrade {
  install: PackageUpdate[];
  remove: { name: string; version: string }[];
}

export interface SimulatedInstallation {
  readonly digest: string;
  readonly upgrade: SimulatedUpgrade;
  state: 'running' | 'done' | 'failed';
  why: string | null;
  touched: boolean;
  keptConfigs: string[];
}

export interface SimulatedPackages {
  /** What the repositories offer now. The node learns of a change at its next refresh. */
  offered: SimulatedUpgrade;
  /** What the node's last refresh found. It is undefined before the first. */
  lists?: { at: number; upgrade: SimulatedUpgrade; repositories: RepositoryState[]; missingSuites: string[] };
  held: string[];
  /** The kernels in /boot, oldest first. */
  kernels: string[];
  runningKernel: string;
  pinnedKernel?: string;
  /** The boot that `runningKernel` belongs to. */
  bootedAt: number;
  repositoryFault?: 'down' | 'subscription';
  /** The node has no source for Debian's security updates. */
  lacksSecurityRepository?: boolean;
  /** What needrestart says until the next boot. It is undefined where that is not installed. */
  needrestart?: NeedrestartAnswer;
  /** The program that holds apt's lock. */
  lockedBy?: string;
  /** The packages that dpkg has left half configured. */
  unfinished: string[];
  /** The config files that were edited here, and of which the upgrade brings a new version. */
  editedConfigs: string[];
  isBootFull: boolean;
  /** The next installation fails: in the download, which changes nothing, or in dpkg, which leaves a package unfinished. */
  failsOnce?: 'download' | 'dpkg';
  /** What becomes of the node when it reboots. */
  rebootFault?: 'stays-off' | 'no-network' | 'old-kernel';
  /** A module of DKMS that the first kernel has, and why a later one does not get it. */
  missingModule?: { name: string; because: 'no-headers' | 'build-fails' };
  /** What the boot loader's hook prints during an installation. */
  loaderWarning?: string;
  /** How long an installation takes. By default it takes as long as three tasks. */
  installMs?: number;
  /** What the checker for the next major version finds. */
  checker: { failures: string[]; warnings: string[]; notices?: string[] };
  /** The key is the id of the run. */
  readonly installations: Map<string, SimulatedInstallation>;
}

export const SIMULATED_RELEASES = {
  '8.4': { suite: 'bookworm', kernel: '6.8.12-15', next: '6.8.12-16', ssl: '3.0.17-1~deb12u', qemu: '8.4.' },
  '9.2': { suite: 'trixie', kernel: '6.17.4-2', next: '6.17.9-1', ssl: '3.5.4-1~deb13u', qemu: '9.2.' },
} as const;

/** Every node has updates, and the first three a kernel among them. */
function firstOffer(world: World, node: string): SimulatedUpgrade {
  const { kernel, next, ssl, qemu } = SIMULATED_RELEASES[world.pve];
  const install: PackageUpdate[] = [
    { name: 'openssl', from: `${ssl}1`, to: `${ssl}2`, security: true },
    { name: 'qemu-server', from: `${qemu}6`, to: `${qemu}7`, security: false },
    { name: 'tzdata', from: '2026a-1', to: '2026b-1', security: false },
  ];
  if ([...world.nodes.keys()].indexOf(node) < 3)
    install.push(
      { name: `proxmox-kernel-${next.split('.', 2).join('.')}`, from: kernel, to: next, security: false },
      { name: `proxmox-kernel-${next}-pve-signed`, from: null, to: next, security: false },
    );
  if (!runsPve93(world.node(node)) && [...world.nodes.values()].some(runsPve93))
    install.push({ name: 'pve-manager', from: '9.2.11', to: '9.3.1', security: false });
  return { install, remove: [] };
}

const packagesByNode = cachePerObject((_: World) => new Map<string, SimulatedPackages>());

export function packagesOf(world: World, node: string): SimulatedPackages {
  const byNode = packagesByNode(world);
  const { bootedAt } = world.node(node);
  const kernel = `${SIMULATED_RELEASES[world.pve].kernel}-pve`;
  const packages: SimulatedPackages = byNode.get(node) ?? {
    offered: firstOffer(world, node),
    held: [],
    kernels: [kernel],
    runningKernel: kernel,
    bootedAt,
    unfinished: [],
    editedConfigs: [],
    isBootFull: false,
    checker: { failures: [], warnings: ['The matching CPU microcode package could not be found.'] },
    installations: new Map(),
  };
  byNode.set(node, packages);
  if (packages.bootedAt !== bootedAt) noticeBoot(packages, bootedAt);
  return packages;
}

function noticeBoot(packages: SimulatedPackages, bootedAt: number): void {
  packages.bootedAt = bootedAt;
  if (packages.rebootFault !== 'old-kernel') packages.runningKernel = kernelThatBoots(packages);
  packages.needrestart &&= { ...packages.needrestart, services: [] };
  for (const installation of packages.installations.values()) {
    if (installation.state !== 'running') continue;
    Object.assign(installation, { state: 'failed', touched: true, why: 'it was cut off: the node has rebooted' });
    packages.unfinished = installation.upgrade.install.slice(0, 1).map(({ name }) => name);
  }
}

export function kernelThatBoots(packages: SimulatedPackages, added: readonly string[] = []): string {
  return packages.pinnedKernel ?? added.at(-1) ?? packages.kernels.at(-1) ?? packages.runningKernel;
}

/** The releases of the kernels that an upgrade brings. */
export const kernelsIn = ({ install }: SimulatedUpgrade): string[] =>
  install.flatMap(({ name }) => /^proxmox-kernel-(\d.*-pve)(?:-signed)?$/.exec(name)?.[1] ?? []);

/** The repositories offer one more package, or no longer. The lists follow at once, as if somebody had refreshed them. */
export function offerPackage(packages: SimulatedPackages, update: PackageUpdate, isOffered = true): void {
  for (const upgrade of [packages.offered, packages.lists?.upgrade]) {
    if (!upgrade) continue;
    upgrade.install = upgrade.install.filter(({ name }) => name !== update.name);
    if (isOffered) upgrade.install.push(update);
  }
}
