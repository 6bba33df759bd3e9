import type { Guest } from '../../../src/core/cluster.ts';
import type { StoredVolume } from '../../../src/core/guest-settings.ts';
import type { ZfsSnapshot, ZfsSnapshots } from '../../../src/core/nodes.ts';
import { listedAs } from '../../../src/core/pve/zfs-volumes.ts';
import { count, size } from '../../../src/core/text/format.ts';
import type { Holder } from './holder.ts';

const total = (bytes: readonly number[]): number => bytes.reduce((sum, each) => sum + each, 0);

/**
 * Splits what a guest's disks take into their own data and that of their snapshots. A snapshot's `used` counts only
 * blocks that no other one shares, so their sum is far too low where snapshots are made by a schedule.
 */
export function apartFromSnapshots(
  guest: Guest,
  disks: readonly StoredVolume[],
  taken: Pick<Holder, 'bytes' | 'upTo'>,
  zfs: ZfsSnapshots | undefined,
): readonly Holder[] {
  const label = `${guest.vmid} ${guest.name}`;
  const volumes = disks.flatMap(({ volid }) => (zfs && listedAs(volid, zfs)) ?? []);
  const snapshots = zfs?.snapshots.filter((each) => volumes.some(({ dataset }) => dataset === each.dataset)) ?? [];
  if (snapshots.length === 0) return [{ what: `Disks of ${label}`, ...taken }];
  const alone = total(snapshots.map(({ used }) => used));
  const isKnown = volumes.every(({ usedBySnapshots }) => usedBySnapshots !== undefined);
  const held = isKnown ? total(volumes.map(({ usedBySnapshots = 0 }) => usedBySnapshots)) : alone;
  const rest = { ...taken, bytes: taken.upTo ? taken.bytes : Math.max(0, taken.bytes - held) };
  const what = `${count(new Set(snapshots.map(({ name }) => name)).size, 'snapshot')} of ${label}`;
  const go = held - alone > alone ? onlyTogether(guest, snapshots) : largestOf(guest, snapshots);
  return [
    { what: isKnown ? `Disks of ${label}` : `Disks of ${label}, and what its snapshots share`, ...rest },
    { what, bytes: held, ...(isKnown ? {} : { atLeast: true as const }), ...(go ? { go } : {}) },
  ];
}

/** Those of replication, of a backup and of a template are needed. */
function onlyTogether({ vmid }: Guest, snapshots: readonly ZfsSnapshot[]): Holder['go'] {
  if (!snapshots.some((each) => each.class === 'manual' || each.class === 'autosnap')) return undefined;
  return {
    why: 'they share most of it, so it is free only when all that hold it are deleted',
    offer: { label: `List snapshots of ${vmid}`, command: 'snapshot list', options: { vmid: String(vmid) } },
  };
}

function largestOf({ name, vmid }: Guest, snapshots: readonly ZfsSnapshot[]): Holder['go'] {
  const own = snapshots.filter((each) => each.class === 'manual' && !each.hidden);
  const [largest] = [...Map.groupBy(own, (each) => each.name)]
    .map(([snapshot, same]) => ({ snapshot, bytes: total(same.map(({ used }) => used)) }))
    .toSorted((a, b) => b.bytes - a.bytes);
  if (!largest?.bytes) return undefined;
  const { snapshot, bytes } = largest;
  return {
    why: `the largest is ${snapshot}, and deleting it frees ${size(bytes)}`,
    offer: {
      label: `Delete ${snapshot} of ${vmid} ${name}`,
      style: 'danger',
      command: 'snapshot delete',
      options: { vmid: String(vmid), snapshot },
    },
  };
}
