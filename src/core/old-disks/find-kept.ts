import type { ClusterReader, Guest, Volume } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import { otherNodeOfJob } from '../ha/old-copies.ts';
import { isSameVolume } from '../pve/volume-use.ts';
import { isUnusedDisk } from '../pve/volumes.ts';
import type { SetAside } from '../store/set-aside.ts';
import { mapWithLimit } from '../waiting/slices.ts';

/**
 * A config that was set aside names disks that may be gone, and a later disk may have got the name of one: on a node that
 * came back empty, the guest moves home as `disk-0` again. So a disk counts as kept only if it exists, and the guest does
 * not run on it.
 */
export interface KeptDisks {
  readonly aside: SetAside;
  /** It is empty once all are gone. */
  readonly volids: readonly string[];
  /** By volid, the key under which Proxmox has taken a disk into the guest's config, as an unused one. */
  readonly unusedKeys: Readonly<Record<string, string>>;
  /** The disks of the record that the guest uses, or whose names its present disks have. */
  readonly inUse?: readonly string[];
  /** The node, a storage or the guest could not be read, so all disks of the record count as kept. */
  readonly isUnchecked?: true;
}

type Reader = Pick<
  ClusterReader,
  'nodes' | 'guests' | 'guestDetail' | 'storages' | 'disksOf' | 'replicationJobs' | 'replicationState'
>;

const storageOf = (volid: string): string => volid.replace(/:.*/, '');

/** `records` are the newest first. Where two name one disk, it belongs to the newer. */
export async function findKeptDisks(records: readonly SetAside[], reader: Reader): Promise<readonly KeptDisks[]> {
  return mapWithLimit(records, async (aside): Promise<KeptDisks> => {
    const newer = records.slice(0, records.indexOf(aside)).filter(({ node }) => node === aside.node);
    const named = aside.volumes.filter((volid) => !newer.some(({ volumes }) => volumes.includes(volid)));
    const found = await unlessFailed(() => checkKeptVolumes(aside, named, reader));
    return { aside, ...(found ?? { volids: named, unusedKeys: {}, isUnchecked: true }) };
  });
}

/** Says which of these volumes on a node are kept. Resolves undefined if that cannot be told. */
export async function checkKeptVolumes(
  place: Pick<SetAside, 'vmid' | 'type' | 'node'>,
  named: readonly string[],
  reader: Reader,
): Promise<Pick<KeptDisks, 'volids' | 'unusedKeys' | 'inUse'> | undefined> {
  const [nodes, guests] = await Promise.all([reader.nodes(), reader.guests()]);
  const node = nodes.find(({ name }) => name === place.node);
  if (!node || named.length === 0) return { volids: [], unusedKeys: {} };
  if (!node.online) return undefined;
  const ids = [...new Set(named.map(storageOf))];
  const storages = (await reader.storages(place.node)).filter(({ id }) => ids.includes(id));
  if (storages.some(({ active }) => !active)) return undefined;
  const listed = await reader.disksOf(place, ids);
  const existing = named.filter((volid) => listed.some((other) => isSameVolume(volid, other)));
  const guest = guests.find(({ vmid }) => vmid === place.vmid);
  if (!guest || existing.length === 0) return { volids: existing, unusedKeys: {} };

  const isThere = guest.node === place.node || (await isReplicatedTo(guest, place.node, reader));
  const shared = storages.filter((storage) => storage.shared).map(({ id }) => id);
  if (!isThere && shared.length === 0) return { volids: existing, unusedKeys: {} };
  const { volumes } = await reader.guestDetail(guest);
  const inReach = volumes.filter(({ storage = '' }) => isThere || shared.includes(storage));
  return withoutPresentDisks(existing, inReach);
}

export function withoutPresentDisks(existing: readonly string[], present: readonly Pick<Volume, 'key' | 'volid'>[]) {
  const volids: string[] = [];
  const unusedKeys: Record<string, string> = {};
  for (const volid of existing) {
    const keys = present.filter((volume) => isSameVolume(volume.volid, volid)).map(({ key }) => key);
    if (!keys.every((key) => isUnusedDisk({ key }))) continue;
    volids.push(volid);
    if (keys[0]) unusedKeys[volid] = keys[0];
  }
  const inUse = existing.filter((volid) => !volids.includes(volid));
  return { volids, unusedKeys, ...(inUse.length > 0 && { inUse }) };
}

/** A job that has run has put replicas there, which have the names of the present disks. */
async function isReplicatedTo(guest: Guest, node: string, reader: Reader): Promise<boolean> {
  const jobs = await reader.replicationJobs();
  const job = jobs.find((one) => one.guest === guest.vmid && otherNodeOfJob(one, guest) === node);
  if (!job) return false;
  return (await reader.replicationState(guest.node)).some(({ id, lastGoodRun }) => id === job.id && lastGoodRun > 0);
}
