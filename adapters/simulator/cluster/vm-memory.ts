import type { SimulatedGuest } from './state.ts';

/** The rules for a VM's memory and processors (qemu-server 9.2, source). Huge pages are not imitated. */

const STATIC_MEMORY_MIB = 1024;

export const hasMemoryHotplug = ({ config }: SimulatedGuest): boolean => /memory/.test(String(config.hotplug ?? ''));

export const mebibytesIn = (value: string | number | null | undefined): number =>
  Number(/\d+/.exec(`${value}`)?.[0] ?? 512);

/** Lists the memory modules that reach at least `mib`, each with its size and the total so far. */
function modulesFor(mib: number): { sum: number; size: number }[] {
  const modules = [];
  for (let sum = STATIC_MEMORY_MIB; sum < mib; ) {
    const size: number = 512 << Math.floor(modules.length / 32);
    sum += size;
    modules.push({ sum, size });
  }
  return modules;
}

/**
 * Returns a running VM's MiB after a hotplug. Whole modules are added until it has enough, or removed until it has no
 * more than asked.
 */
export function memoryAfterHotplug({ config }: SimulatedGuest, mib: number): number {
  if (mib < STATIC_MEMORY_MIB) throw new Error(`memory can't be lower than ${STATIC_MEMORY_MIB} MB`);
  const sums = [STATIC_MEMORY_MIB, ...modulesFor(mib).map(({ sum }) => sum)];
  const isGrowing = mib >= mebibytesIn(config.memory);
  if (isGrowing) return Math.max(...sums);
  return Math.max(...sums.filter((sum) => sum <= mib));
}

/** Throws the error that would end the VM's start. */
export function assertVmLayoutValid(guest: SimulatedGuest): void {
  const { config } = guest;
  const memory = mebibytesIn(config.memory);
  const cpuCount = Number(config.sockets ?? 1) * Number(config.cores ?? 1);
  if (Number(config.vcpus ?? 0) > cpuCount) throw new Error('start failed: QEMU exited with code 1');
  const numaNodes = Object.entries(config).filter(([key]) => /^numa\d$/.test(key));
  if (!hasMemoryHotplug(guest)) {
    const total = numaNodes.reduce((sum, [, line]) => sum + Number(/memory=(\d+)/.exec(`${line}`)?.[1] ?? 0), 0);
    if (Number(config.numa) && total > 0 && total !== memory)
      throw new Error('total memory for NUMA nodes must be equal to vm static memory');
    return;
  }
  if (!Number(config.numa)) throw new Error('NUMA needs to be enabled for memory hotplug');
  if (numaNodes.length > 0) throw new Error('cannot enable memory hotplugging with custom NUMA topology');
  if (memory < STATIC_MEMORY_MIB) throw new Error(`minimum memory must be ${STATIC_MEMORY_MIB}MB`);
  const last = modulesFor(memory).at(-1);
  if (last && last.sum > memory)
    throw new Error(`memory size (${memory}) must be aligned to ${last.size} for hotplugging`);
}
