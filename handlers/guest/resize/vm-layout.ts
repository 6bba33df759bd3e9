import { type GuestSettings, settingAtNextStart } from '../../../src/core/cluster/guest-settings.ts';
import { parsePropertyString } from '../../../src/core/pve/guest-config.ts';

/** The layout of a VM's processors and memory decides which sizes it can have (qemu-server 9.2, source). */

export interface VmLayout {
  readonly sockets: number;
  /** The cores of each socket. */
  readonly cores: number;
  /** How many cores are plugged in at the start; 0 means all. */
  readonly vcpus: number;
  /** The memory is in MiB. */
  readonly memory: number;
  readonly hotplug: boolean;
  /** The MiB that it can have at most with hotplug. */
  readonly maxMemory: number;
  readonly numa: boolean;
  /** The NUMA nodes that somebody has set by hand. */
  readonly numaNodes: readonly NumaNode[];
  /** The MiB of a huge page, or 1 without huge pages. */
  readonly hugePageSize: number;
}

interface NumaNode {
  readonly key: string;
  readonly memory: number;
  /** CPUs are counted from 0. */
  readonly lastCpu: number;
}

const NUMA_KEYS = Array.from({ length: 8 }, (_, index) => `numa${index}`);
const HUGE_PAGE_MIB: Readonly<Record<string, number>> = { any: 2, 2: 2, 1024: 1024 };

function layoutOf(setting: (key: string) => string | undefined): VmLayout {
  return {
    sockets: Number(setting('sockets') ?? setting('smp') ?? 1),
    cores: Number(setting('cores') ?? 1),
    vcpus: Number(setting('vcpus') ?? 0),
    memory: Number(setting('memory') ?? 512),
    hotplug: /\bmemory\b/.test(setting('hotplug') ?? ''),
    maxMemory: maxMemoryFor(setting('cpu') ?? ''),
    numa: /^(1|on|yes|true)$/i.test(setting('numa') ?? ''),
    numaNodes: NUMA_KEYS.flatMap((key) => readNumaNode(key, setting(key))),
    hugePageSize: HUGE_PAGE_MIB[setting('hugepages') ?? ''] ?? 1,
  };
}

/**
 * A VM gets half of what its processor can address, and at most 4 TiB. The bits of the node's own are not known here.
 */
function maxMemoryFor(cpu: string): number {
  const options = parsePropertyString(cpu);
  const type = options['cputype'] ?? options[''];
  const givenBits = options['phys-bits'];
  const usesNodeBits = givenBits === 'host' || type === 'host' || type === 'max';
  const defaultBits = usesNodeBits ? 64 : 40;
  const bits = Number(givenBits) || defaultBits;
  return Math.min(2 ** (bits - (bits % 2) - 21), 4 * 1024 ** 2);
}

/** A NUMA node is written as `cpus=0-3;8-11,memory=4096`. */
function readNumaNode(key: string, text: string | undefined): readonly NumaNode[] {
  if (text === undefined) return [];
  const cpus = /\bcpus=([\d;-]+)/.exec(text)?.[1]?.split(/[;-]/) ?? [];
  return [{ key, memory: Number(/\bmemory=([\d.]+)/.exec(text)?.[1] ?? 0), lastCpu: Math.max(0, ...cpus.map(Number)) }];
}

export const currentVmLayout = (settings: GuestSettings): VmLayout => layoutOf((key) => settings.get(key)?.now);

/** The VM starts with this layout next, once `values` are set too. An empty value stands for the default. */
export function nextVmLayout(settings: GuestSettings, values: Readonly<Record<string, string>> = {}): VmLayout {
  return layoutOf((key) => {
    if (key in values) return values[key] || undefined;
    return settingAtNextStart(settings, key);
  });
}

/** With memory hotplug, this much is built in and the rest comes in modules. */
export const builtInMemory = ({ hugePageSize, sockets }: VmLayout): number =>
  hugePageSize === 1024 ? 1024 * sockets : 1024;

/** The smallest size from `mib` on that whole modules give. After each 32 modules they are twice as large. */
export function roundUpToModules(layout: VmLayout, mib: number): number {
  const firstModule = layout.hugePageSize === 1024 ? 1024 : 512;
  let total = builtInMemory(layout);
  for (let modules = 0; total < mib; modules += 1) total += firstModule * 2 ** Math.floor(modules / 32);
  return total;
}

/** Every layout that new memory must suit: a running VM with hotplug takes it at once, and again at its next start. */
export function layoutsToSuit(
  isRunning: boolean,
  settings: GuestSettings,
  next = nextVmLayout(settings),
): readonly VmLayout[] {
  const present = currentVmLayout(settings);
  return isRunning && present.hotplug ? [next, present] : [next];
}
