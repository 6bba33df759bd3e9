import type { ClusterReader, Storage } from '../cluster/cluster.ts';
import type { StorageUse } from '../cluster/guest-settings.ts';
import type { Guest, GuestSetup } from '../cluster/guests.ts';
import { Failed } from '../failure.ts';
import { asOptional } from '../waiting/bystanders.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import { parseZfsVolid } from './zfs-volumes.ts';

/**
 * Only their configurations show which guests use a volume. People give a disk an unused vmid so that it outlives its
 * guest, attach it to several guests, or mount it by its path.
 */
export interface VolumeUse {
  /** For each {@link volumeName}, the guests whose configuration mentions it. */
  readonly users: ReadonlyMap<string, readonly Guest[]>;
  /** Guests whose configuration cannot be read. They may use any volume. */
  readonly unread: readonly { readonly guest: Guest; readonly why: string }[];
}

/** The name leaves out the storage, since two storages may lead to the same pool, and a path names none. */
export const volumeName = (volid: string): string => volid.replace(/^.*[:/]/s, '');

interface Scope {
  /** The storages whose volumes are in question. */
  readonly storages: readonly string[];
  /** Whether the snapshots of the guests are read too, which takes one request for each. */
  readonly snapshots: boolean;
}

export async function readVolumeUse(guests: readonly Guest[], reader: ClusterReader, scope: Scope): Promise<VolumeUse> {
  const nodes = await reader.nodes();
  const offline = new Set(nodes.filter(({ online }) => !online).map(({ name }) => name));
  const results = await mapWithLimit(guests, async (guest) => {
    if (offline.has(guest.node)) return { guest, why: `${guest.node} is offline` };
    try {
      return { guest, names: await asOptional(() => readMentionedNames(guest, reader, scope)) };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { guest, why: error.why };
    }
  });

  const users = new Map<string, Guest[]>();
  const unread: { guest: Guest; why: string }[] = [];
  for (const { guest, names = [], why } of results) {
    if (why !== undefined) unread.push({ guest, why });
    for (const name of names) {
      const usersOfName = users.get(name) ?? [];
      usersOfName.push(guest);
      users.set(name, usersOfName);
    }
  }
  return { users, unread };
}

async function readMentionedNames(guest: Guest, reader: ClusterReader, scope: Scope): Promise<ReadonlySet<string>> {
  const [detail, snapshotVolumes] = await Promise.all([
    reader.guestDetail(guest),
    scope.snapshots ? reader.snapshotVolumes(guest) : [],
  ]);
  const references = volumeReferencesIn(detail);
  if (detail.next) references.push(...volumeReferencesIn(detail.next));
  references.push(...snapshotVolumes.map(({ volid }) => volid));
  const namesakes = await findVolumesOnOtherPools(references, guest, scope, reader);
  const relevant = references.filter((reference) => !namesakes.includes(reference));
  // The id of a linked clone contains the name of its base, and a path contains that of the volume it leads into.
  return new Set(relevant.flatMap((reference) => reference.split(/[:/,=\s]+/)));
}

/** Finds volumes of other guests that lie in another ZFS data set than those in question, and at most share a name. */
async function findVolumesOnOtherPools(
  references: readonly string[],
  { vmid }: Guest,
  { storages }: Scope,
  reader: ClusterReader,
): Promise<readonly string[]> {
  const foreign: { volid: string; storage: string }[] = [];
  for (const reference of references) {
    const zfsVolume = parseZfsVolid(reference);
    if (!zfsVolume || storages.includes(zfsVolume.storage)) continue;
    const owner = zfsVolume.volume.split('-')[1];
    if (owner !== String(vmid)) foreign.push({ volid: reference, storage: zfsVolume.storage });
  }
  if (foreign.length === 0) return [];
  const pools = await reader.zfsPools();
  const isOnOtherPool = (storage: string) =>
    pools.has(storage) && storages.every((id) => pools.has(id) && pools.get(id) !== pools.get(storage));
  return foreign.filter(({ storage }) => isOnOtherPool(storage)).map(({ volid }) => volid);
}

/** Lists every text of a configuration that may name a volume. */
function volumeReferencesIn({ volumes, vmstate, rawLines = [] }: GuestSetup): string[] {
  const references = volumes.map(({ volid }) => volid);
  if (vmstate) references.push(vmstate);
  references.push(...rawLines.map(({ value }) => value));
  return references;
}

/** In a cluster with more guests, those that run on another node are not asked about a local storage. */
const FEW_GUESTS = 200;

/**
 * Implements {@link VisibleCluster.storageUse}. `reader` sees all that the bot's token does, and `isVisible` says which
 * guests the asker may see.
 */
export async function readStorageUse(
  node: string,
  { id, shared }: Storage,
  reader: ClusterReader,
  isVisible: (guest: Guest) => boolean,
): Promise<StorageUse> {
  const [guests, templates, jobs, rights] = await Promise.all([
    reader.guests(),
    reader.guestTemplates(),
    reader.replicationJobs(),
    reader.permissions(),
  ]);
  const replicated = new Set(jobs.filter(({ target }) => target === node).map(({ guest }) => guest));
  const mayUseNode = (guest: Guest) => guest.node === node || guest.status !== 'running' || replicated.has(guest.vmid);
  const all = [...guests, ...templates];
  const candidates = shared || all.length <= FEW_GUESTS ? all : all.filter(mayUseNode);
  const { users, unread } = await readVolumeUse(candidates, reader, { storages: [id], snapshots: true });

  const describeUser = (guest: Guest) => {
    if (!isVisible(guest)) return { label: 'a guest that you may not see' };
    return { vmid: guest.vmid, label: `${guest.vmid} ${guest.name}` };
  };
  const use = { users: new Map([...users].map(([name, usersOfName]) => [name, usersOfName.map(describeUser)])) };
  if (!listsAllGuests(rights)) return { ...use, unknown: "the bot's token may not see every guest (VM.Audit on /vms)" };
  const [firstUnread] = unread;
  if (!firstUnread) return use;
  const why = isVisible(firstUnread.guest) ? `: ${firstUnread.why}` : '';
  return { ...use, unknown: `the configuration of ${describeUser(firstUnread.guest).label} cannot be read${why}` };
}

/** The privileges on one guest replace those that are granted higher up. */
function listsAllGuests(rights: ReadonlyMap<string, ReadonlySet<string>>): boolean {
  const inherited = rights.get('/vms') ?? rights.get('/');
  if (!inherited?.has('VM.Audit')) return false;
  return [...rights].every(([path, privileges]) => !path.startsWith('/vms/') || privileges.has('VM.Audit'));
}

/** A linked clone is written with or without its base. */
export const isSameVolume = (volid: string, other: string): boolean =>
  volid.split(':')[0] === other.split(':')[0] && volumeName(volid) === volumeName(other);
