import type { ClusterReader, Storage } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { StorageUse } from '../guest-settings.ts';
import type { Guest, GuestSetup } from '../guests.ts';
import { fewAtOnce } from '../slices.ts';
import { zfsVolumeOf } from './zfs-volumes.ts';

/**
 * Which guests use a volume. Only their configurations tell: people give a disk a free number so that it outlives its
 * guest, attach it to several, or mount it by its path.
 */
export interface VolumeUse {
  /** The guests whose configuration has this name, which is {@link volumeName} of a volume. */
  readonly users: ReadonlyMap<string, readonly Guest[]>;
  /** Guests whose configuration cannot be read. They may use any volume. */
  readonly unread: readonly { readonly guest: Guest; readonly why: string }[];
}

/** Without its storage, since two storages may lead to the same pool, and a path names none. */
export const volumeName = (volid: string): string => volid.split(/[:/]/).at(-1)!;

interface Asked {
  /** The storages whose volumes are in question. */
  readonly storages: readonly string[];
  readonly snapshots: boolean;
}

/** Reading the snapshots takes a question for each of them. */
export async function volumeUse(guests: readonly Guest[], reader: ClusterReader, asked: Asked): Promise<VolumeUse> {
  const offline = new Set((await reader.nodes()).filter(({ online }) => !online).map(({ name }) => name));
  const read = await fewAtOnce(guests, async (guest) => {
    if (offline.has(guest.node)) return { guest, why: `${guest.node} is offline` };
    try {
      return { guest, names: await namesIn(guest, reader, asked) };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { guest, why: error.failure.why };
    }
  });
  const uses = read.flatMap(({ guest, names = [] }) => [...names].map((name) => ({ name, guest })));
  const byName = Map.groupBy(uses, ({ name }) => name);
  return {
    users: new Map([...byName].map(([name, same]) => [name, same.map(({ guest }) => guest)])),
    unread: read.flatMap(({ guest, why }) => (why === undefined ? [] : [{ guest, why }])),
  };
}

async function namesIn(guest: Guest, reader: ClusterReader, asked: Asked): Promise<ReadonlySet<string>> {
  const [detail, old] = await Promise.all([
    reader.guestDetail(guest),
    asked.snapshots ? reader.snapshotVolumes(guest) : [],
  ]);
  const all = [...textsOf(detail), ...(detail.next ? textsOf(detail.next) : []), ...old.map(({ volid }) => volid)];
  const namesakes = await onOtherPools(all, guest, asked, reader);
  const texts = all.filter((text) => !namesakes.includes(text));
  // The id of a linked clone has the name of its base in it, and a path that of the volume which it leads into.
  return new Set(texts.flatMap((text) => text.split(/[:/,=\s]+/)));
}

/** Volumes of other guests that lie in another ZFS data set than those in question, and at most share a name with them. */
async function onOtherPools(texts: readonly string[], { vmid }: Guest, { storages }: Asked, reader: ClusterReader) {
  const foreign = texts.flatMap((text) => {
    const named = zfsVolumeOf(text);
    const isForeign = named && named.volume.split('-')[1] !== String(vmid) && !storages.includes(named.storage);
    return isForeign ? [{ text, storage: named.storage }] : [];
  });
  if (foreign.length === 0) return [];
  const pools = await reader.zfsPools();
  const isApart = (storage: string) =>
    pools.has(storage) && storages.every((id) => pools.has(id) && pools.get(id) !== pools.get(storage));
  return foreign.filter(({ storage }) => isApart(storage)).map(({ text }) => text);
}

const textsOf = ({ volumes, vmstate, rawLines = [] }: GuestSetup): readonly string[] => [
  ...volumes.map(({ volid }) => volid),
  ...(vmstate ? [vmstate] : []),
  ...rawLines.map(({ value }) => value),
];

/** In a cluster with more guests, those that run on another node are not asked about a local storage. */
const FEW_GUESTS = 200;

/** For {@link VisibleCluster.storageUse}. `reader` sees all that our token does, and `sees` what the asker may. */
export async function storageUse(
  node: string,
  { id, shared }: Storage,
  reader: ClusterReader,
  sees: (guest: Guest) => boolean,
): Promise<StorageUse> {
  const [guests, templates, jobs, rights] = await Promise.all([
    reader.guests(),
    reader.guestTemplates(),
    reader.replicationJobs(),
    reader.permissions(),
  ]);
  const replicated = new Set(jobs.filter(({ target }) => target === node).map(({ guest }) => guest));
  const inReach = (guest: Guest) => guest.node === node || guest.status !== 'running' || replicated.has(guest.vmid);
  const all = [...guests, ...templates];
  const asked = shared || all.length <= FEW_GUESTS ? all : all.filter(inReach);
  const { users, unread } = await volumeUse(asked, reader, { storages: [id], snapshots: true });
  const userOf = (guest: Guest) =>
    sees(guest)
      ? { vmid: guest.vmid, label: `${guest.vmid} ${guest.name}` }
      : { label: 'a guest that you may not see' };
  const use = { users: new Map([...users].map(([name, some]) => [name, some.map(userOf)])) };
  if (!listsAllGuests(rights)) return { ...use, unknown: "the bot's token may not see every guest (VM.Audit on /vms)" };
  const [first] = unread;
  if (!first) return use;
  const why = sees(first.guest) ? `: ${first.why}` : '';
  return { ...use, unknown: `the configuration of ${userOf(first.guest).label} cannot be read${why}` };
}

/** A right on one guest takes the place of what stands above it. */
const listsAllGuests = (rights: ReadonlyMap<string, ReadonlySet<string>>): boolean =>
  Boolean((rights.get('/vms') ?? rights.get('/'))?.has('VM.Audit')) &&
  [...rights].every(([path, held]) => !path.startsWith('/vms/') || held.has('VM.Audit'));
