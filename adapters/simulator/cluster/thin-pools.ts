import type { SimulatedStorage } from './state.ts';

/** What LVM prints for each new volume of an over-provisioned thin pool. Every simulated one counts as such. */
export function thinPoolAdvice(storage: Pick<SimulatedStorage, 'type'> | undefined, volume: string): string[] {
  if (storage?.type !== 'lvmthin') return [];
  return [
    '  WARNING: You have not turned on protection against thin pools running out of space.',
    '  WARNING: Set activation/thin_pool_autoextend_threshold below 100 to trigger automatic extension of thin pools before they get full.',
    `  Logical volume "${volume.replace(/^.*:/, '')}" created.`,
    '  WARNING: Sum of all thin volume sizes (1.90 TiB) exceeds the size of thin pool pve/data and the amount of free space in volume group (16.00 GiB).',
  ];
}
