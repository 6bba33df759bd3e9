import { HOUR, toSeconds } from '../basics/time-units.ts';
import type { Clock } from '../clock.ts';
import { unlessFailed } from '../failure.ts';
import { readJsonSetting } from '../store/json-setting.ts';
import type { Store } from '../store/store.ts';
import { asOptional } from '../waiting/bystanders.ts';
import type { ClusterConnection, ClusterReader, Guest } from './cluster.ts';
import { withOverrides } from './reader-overrides.ts';
import { type HostOwner, type HostSearch, searchHostOwners } from './storage-server-search.ts';
import { readStorageHosts, type StorageServer } from './storage-servers.ts';
import type { AgentWays } from './vm-addresses.ts';

/**
 * The address of a guest cannot be read while it is down, which is when it matters that it serves a storage. So
 * monitoring remembers who has the address of each server, and commands search only for a server that is new.
 */

/** By a storage's server, when it was searched for in epoch seconds, and whether it was found in the cluster. */
export type RememberedHosts = Readonly<Record<string, { readonly at: number; readonly owner?: HostOwner | undefined }>>;

interface Parts {
  readonly store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly clock: Clock;
  readonly nodes?: AgentWays['nodes'];
}

/** A search for a server outside the cluster reads every guest. */
const SEARCH_LASTS = 6 * HOUR;

const NOTHING_SEARCHED: HostSearch = { owners: new Map(), known: new Set() };

const settingOf = (cluster: string) => `storage-servers/${cluster}`;

/** Its readers have `storageServers`. */
export function withStorageServers<C extends ClusterConnection>(connection: C, parts: Parts): C {
  return {
    ...connection,
    renewStorageServers: () => renewStorageServers(connection.reader(), parts),
    reader(recallGuest) {
      const reader = connection.reader(recallGuest);
      let found: Promise<readonly StorageServer[]> | undefined;
      const find = async (suspects?: readonly number[]) =>
        (await locateServers(reader, parts, Number.POSITIVE_INFINITY, suspects)).servers;
      const findAll = () => (found ??= find());
      return withOverrides(reader, { storageServers: (suspects) => (suspects ? find(suspects) : findAll()) });
    },
  };
}

/** Searches again where the memory is old, and saves it. Throws Failed if the cluster cannot be read. */
export async function renewStorageServers(reader: ClusterReader, parts: Parts): Promise<readonly StorageServer[]> {
  const { servers, remembered, hasSearched } = await locateServers(reader, parts, SEARCH_LASTS);
  if (hasSearched) await parts.store.saveSetting(settingOf(reader.name), JSON.stringify(remembered));
  return servers;
}

async function locateServers(
  reader: ClusterReader,
  { store, clock, nodes }: Parts,
  mostAge: number,
  suspects?: readonly number[],
) {
  const hosts = await readStorageHosts(reader);
  if (hosts.size === 0) return { servers: [], remembered: {}, hasSearched: false };
  const remembered = { ...(await readJsonSetting<RememberedHosts>(store, settingOf(reader.name))) };
  const guests = await reader.guests();
  const at = toSeconds(clock.now());
  const isDue = (host: string) => {
    const last = remembered[host];
    return !last || Math.abs(at - last.at) >= mostAge || hasOtherName(last.owner, guests);
  };
  const due = [...new Set(hosts.values())].filter(isDue);
  const search = due.length > 0 ? await searchHostOwners(due, { reader, nodes }, suspects) : NOTHING_SEARCHED;
  for (const host of due) {
    const owner = chooseOwner(search.owners.get(host), remembered[host]?.owner, search.known, guests);
    const storages = [...hosts.keys()].filter((id) => hosts.get(id) === host);
    const isReplaced = await worksWithout(guestOf(owner, guests), storages, reader);
    remembered[host] = { at, owner: isReplaced ? undefined : owner };
  }
  const servers = [...hosts].flatMap(([storage, host]) => serverAt(storage, host, remembered[host]?.owner, guests));
  return { servers, remembered, hasSearched: due.length > 0 };
}

const guestOf = (owner: HostOwner | undefined, guests: readonly Guest[]): Guest | undefined =>
  guests.find(({ vmid }) => vmid === owner?.vmid);

/** It was renamed, or another guest has got its number. The list has no names for the guests of a node that is off. */
function hasOtherName(owner: HostOwner | undefined, guests: readonly Guest[]): boolean {
  const guest = guestOf(owner, guests);
  return guest !== undefined && guest.status !== 'unknown' && owner?.vmid !== undefined && owner.name !== guest.name;
}

/** An earlier owner whose addresses could not be read stays, unless another machine has the address and runs. */
function chooseOwner(
  found: HostOwner | undefined,
  earlier: HostOwner | undefined,
  known: HostSearch['known'],
  guests: readonly Guest[],
): HostOwner | undefined {
  if (!earlier || hasOtherName(earlier, guests)) return found;
  if (found && guestOf(found, guests)?.status !== 'stopped') return found;
  if (earlier.vmid === undefined) return known.has(earlier.node) ? found : earlier;
  return known.has(earlier.vmid) || !guestOf(earlier, guests) ? found : earlier;
}

function serverAt(
  storage: string,
  host: string,
  owner: HostOwner | undefined,
  guests: readonly Guest[],
): StorageServer[] {
  if (!owner) return [];
  if (owner.vmid === undefined) return [{ storage, host, node: owner.node }];
  const guest = guestOf(owner, guests);
  if (!guest) return [];
  return [{ storage, host, node: guest.node, guest: { ...owner, type: guest.type, status: guest.status } }];
}

/** After the server has moved to a machine of its own, its stopped guest still has the address. */
async function worksWithout(guest: Guest | undefined, ids: readonly string[], reader: ClusterReader): Promise<boolean> {
  if (guest?.status !== 'stopped') return false;
  const storages = await unlessFailed(() => asOptional(() => reader.storages(guest.node, ids)));
  return storages?.some(({ id, active }) => active && ids.includes(id)) ?? false;
}
