import type { Guest } from './state.ts';

/** What the memory and the processors of a VM must suit (qemu-server 9.2, source). Huge pages are not imitated. */

const BUILT_IN = 1024;

export const plugsMemory = ({ config }: Guest): boolean => /memory/.test(String(config.hotplug ?? ''));

export const mebibytesIn = (value: string | number | null | undefined): number =>
  Number(/\d+/.exec(`${value}`)?.[0] ?? 512);

/** The modules that give at least so much memory: the sum with each, and its size. */
function modulesFor(mib: number): { sum: number; size: number }[] {
  const modules = [];
  for (let sum = BUILT_IN; sum < mib; ) {
    const size: number = 512 << Math.floor(modules.length / 32);
    sum += size;
    modules.push({ sum, size });
  }
  return modules;
}

/** What a running VM has afterwards: whole modules are plugged in until it has enough, or out until it has no more. */
export function hotplugged({ config }: Guest, mib: number): number {
  if (mib < BUILT_IN) throw new Error(`memory can't be lower than ${BUILT_IN} MB`);
  const sums = [BUILT_IN, ...modulesFor(mib).map(({ sum }) => sum)];
  return mib >= mebibytesIn(config.memory) ? sums.at(-1)! : sums.findLast((sum) => sum <= mib)!;
}

/** Throws what ends its start. */
export function checkLayout(guest: Guest): void {
  const { config } = guest;
  const memory = mebibytesIn(config.memory);
  const all = Number(config.sockets ?? 1) * Number(config.cores ?? 1);
  if (Number(config.vcpus ?? 0) > all) throw new Error('start failed: QEMU exited with code 1');
  const byHand = Object.entries(config).filter(([key]) => /^numa\d$/.test(key));
  if (!plugsMemory(guest)) {
    const total = byHand.reduce((sum, [, line]) => sum + Number(/memory=(\d+)/.exec(`${line}`)?.[1] ?? 0), 0);
    if (Number(config.numa) && total > 0 && total !== memory)
      throw new Error('total memory for NUMA nodes must be equal to vm static memory');
    return;
  }
  if (!Number(config.numa)) throw new Error('NUMA needs to be enabled for memory hotplug');
  if (byHand.length > 0) throw new Error('cannot enable memory hotplugging with custom NUMA topology');
  if (memory < BUILT_IN) throw new Error(`minimum memory must be ${BUILT_IN}MB`);
  const last = modulesFor(memory).at(-1);
  if (last && last.sum > memory)
    throw new Error(`memory size (${memory}) must be aligned to ${last.size} for hotplugging`);
}
