import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';

/** One snapshot of a volume, as ZFS has it. */
export interface DiskSnapshot {
  readonly name: string;
  /** Epoch seconds. */
  readonly at: number;
  /** The snapshot has the same guid on a replica. */
  readonly guid: string;
  /** Who made it: the API, somebody with `zfs snapshot` on the node, or a replication job. */
  readonly by: 'api' | 'zfs' | 'job';
  /** The folder with its files, once they had to be written or copied. */
  folder?: string;
}

export type GuestSnapshot = Pick<DiskSnapshot, 'name' | 'at' | 'by'>;

/** Snapshots that were made of this disk. One that is being deleted is still there. */
export function guestSnapshots(guest: SimulatedGuest, volume: SimulatedVolume): GuestSnapshot[] {
  const hasDisk = (config: SimulatedGuest['config']) =>
    Object.entries(config).some(([key, value]) => key !== 'vmstate' && String(value).split(',')[0] === volume.volid);
  // A test may leave the config of a snapshot empty.
  const ofProxmox = guest.snapshots.filter(
    ({ snapstate, config }) =>
      snapstate !== 'prepare' && hasDisk(Object.keys(config).length > 0 ? config : guest.config),
  );
  return [
    ...(volume.volid.includes('-cloudinit') ? [] : ofProxmox).map(({ name, snaptime }) => ({
      name,
      at: snaptime,
      by: 'api' as const,
    })),
    ...(hasDisk(guest.config) ? (guest.onDisk ?? []) : []).map(({ name, at }) => ({ name, at, by: 'zfs' as const })),
  ].sort((a, b) => a.at - b.at);
}
