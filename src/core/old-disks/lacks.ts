import type { Guest } from '../cluster/cluster.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { readSetAside, type SetAside, setAsideKey } from '../store/set-aside.ts';
import { readKeptContents } from './contents.ts';

/** A guest that `recover` has restored without something that it had stays off, until somebody starts it knowingly. */
export interface GuestLack {
  /** The node of this record has what it lacks. */
  readonly aside: SetAside;
  /** Such as `mp0 /srv`. */
  readonly lacks: readonly string[];
}

/** Lists them by vmid. Only the newest record of a guest tells of its present disks. */
export async function readGuestLacks(
  kept: Pick<KeptRecords, 'entries'>,
  cluster: string,
): Promise<ReadonlyMap<number, GuestLack>> {
  const records = await readSetAside(kept, cluster);
  const found = new Map<number, GuestLack>();
  if (records.length === 0) return found;
  const contents = await readKeptContents(kept);
  for (const [vmid, [aside]] of Map.groupBy(records, (record) => record.vmid)) {
    const lacks = aside && contents.get(setAsideKey(aside))?.lacks;
    if (aside && lacks) found.set(vmid, { aside, lacks });
  }
  return found;
}

/** Another guest may have got the number, and one that is renamed keeps its MAC address. */
export const isGuestOfRecord = (aside: SetAside, guest: Pick<Guest, 'type' | 'name'> & { mac?: string | undefined }) =>
  aside.type === guest.type && (aside.name === guest.name || (aside.mac !== undefined && aside.mac === guest.mac));
