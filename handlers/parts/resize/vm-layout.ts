import { type Settings, settingOf } from '../../../src/core/guest-settings.ts';
import { parts } from '../../../src/core/pve/guest-config.ts';

/** How Proxmox lays out the processors and the memory of a VM, which decides the sizes it can have (qemu-server 9.2, source). */

export interface Layout {
  readonly sockets: number;
  /** Of each socket. */
  readonly cores: number;
  /** How many cores are plugged in at the start; 0: all. */
  readonly vcpus: number;
  /** MiB. */
  readonly memory: number;
  readonly hotplug: boolean;
  /** MiB that it can have at most with hotplug. */
  readonly most: number;
  readonly numa: boolean;
  /** The NUMA nodes that somebody has set by hand. */
  readonly numaNodes: readonly NumaNode[];
  /** MiB of a huge page; 1 without them. */
  readonly page: number;
}

interface NumaNode {
  readonly key: string;
  readonly memory: number;
  /** Counted from 0. */
  readonly lastCpu: number;
}

const NUMA_KEYS = Array.from({ length: 8 }, (_, n) => `numa${n}`);
const PAGES: Readonly<Record<string, number>> = { any: 2, 2: 2, 1024: 1024 };

function layoutOf(setting: (key: string) => string | undefined): Layout {
  return {
    sockets: Number(setting('sockets') ?? setting('smp') ?? 1),
    cores: Number(setting('cores') ?? 1),
    vcpus: Number(setting('vcpus') ?? 0),
    memory: Number(setting('memory') ?? 512),
    hotplug: /\bmemory\b/.test(setting('hotplug') ?? ''),
    most: mostMemory(setting('cpu') ?? ''),
    numa: /^(1|on|yes|true)$/i.test(setting('numa') ?? ''),
    numaNodes: NUMA_KEYS.flatMap((key) => numaNode(key, setting(key))),
    page: PAGES[setting('hugepages') ?? ''] ?? 1,
  };
}

/** Half of what its processor can address, and never more than 4 TiB. The bits of the node's own are not known here. */
function mostMemory(cpu: string): number {
  const options = parts(cpu);
  const [type, given] = [options['cputype'] ?? options[''], options['phys-bits']];
  const isOfNode = given === 'host' || type === 'host' || type === 'max';
  const bits = Number(given) || (isOfNode ? 64 : 40);
  return Math.min(2 ** (bits - (bits % 2) - 21), 4 * 1024 ** 2);
}

/** `cpus=0-3;8-11,memory=4096` */
function numaNode(key: string, text: string | undefined): readonly NumaNode[] {
  if (text === undefined) return [];
  const cpus = /\bcpus=([\d;-]+)/.exec(text)?.[1]?.split(/[;-]/) ?? [];
  return [{ key, memory: Number(/\bmemory=([\d.]+)/.exec(text)?.[1] ?? 0), lastCpu: Math.max(0, ...cpus.map(Number)) }];
}

/** What it runs with now. */
export const presentLayout = (settings: Settings): Layout => layoutOf((key) => settings.get(key)?.now);

/** What it starts with next, once these values are set too. An empty one is the default. */
export const nextLayout = (settings: Settings, values: Readonly<Record<string, string>> = {}): Layout =>
  layoutOf((key) => (key in values ? values[key] || undefined : settingOf(settings, key)));

/** With memory hotplug, this much is built in and the rest comes in modules. */
export const builtIn = ({ page, sockets }: Layout): number => (page === 1024 ? 1024 * sockets : 1024);

/** The smallest size from `mib` on that whole modules give. After each 32 modules they are twice as large. */
export function inModules(layout: Layout, mib: number): number {
  const first = layout.page === 1024 ? 1024 : 512;
  let total = builtIn(layout);
  for (let modules = 0; total < mib; modules += 1) total += first * 2 ** Math.floor(modules / 32);
  return total;
}

/** Every layout that new memory must suit: a running VM with hotplug takes it at once, and again at its next start. */
export function layoutsFor(isRunning: boolean, settings: Settings, next = nextLayout(settings)): readonly Layout[] {
  const present = presentLayout(settings);
  return isRunning && present.hotplug ? [next, present] : [next];
}
