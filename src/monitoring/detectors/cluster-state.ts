import type { Stepwise } from '../../core/give-way.ts';
import type { DetectorWorld, Observation } from '../../core/news.ts';
import { pathOf } from './read.ts';
import { type JobRow, readJobRows } from './replication/job.ts';
import { type GuestRow, guestRows, nodeRows, storageRows } from './resources.ts';

/** What every watcher may know: guests by name, and when each replica was last good. Both outlive the node. */

export type Guests = DetectorWorld['guests'];
export type Syncs = DetectorWorld['syncs'];

export interface WorldMemory {
  readonly guests: Record<number, Guests[number]>;
  /** By vmid: answers in a row without it; a node whose pvestatd restarts answers with an empty list once. */
  missed: Readonly<Record<number, number>>;
  memory: DetectorWorld['memory'];
  storages: DetectorWorld['storages'];
  readonly syncs: Record<string, Syncs[string]>;
}

export const blankWorld = (): WorldMemory => ({ guests: {}, missed: {}, memory: {}, storages: {}, syncs: {} });

/** Takes in one trusted answer. */
export function* seeWorld(world: WorldMemory, { endpoint, status, data, at }: Observation): Stepwise<void> {
  if (status !== 200 || !Array.isArray(data) || data.length === 0) return;
  const path = pathOf(endpoint);
  if (/^\/nodes\/[^/]+\/replication$/.test(path)) seeSyncs(world, data, at);
  if (path !== '/cluster/resources') return;
  const guests = yield* guestRows.inSteps(data);
  yield;
  seeGuests(world, guests);
  yield;
  const nodes = nodeRows(data).filter(({ mem, maxmem }) => mem !== undefined && maxmem !== undefined);
  if (nodes.length > 0)
    world.memory = Object.fromEntries(nodes.map(({ node, mem, maxmem }) => [node, { used: mem!, total: maxmem! }]));
  const storages = yield* storageRows.inSteps(data);
  if (storages.length > 0)
    world.storages = Object.fromEntries(storages.map(({ storage, shared }) => [storage, { shared }]));
}

function seeGuests(world: WorldMemory, told: readonly GuestRow[]): void {
  const { guests } = world;
  const there = new Set<number>();
  for (const row of told) {
    const known = guests[row.vmid];
    there.add(row.vmid);
    if (!known || !isAsBefore(known, row)) guests[row.vmid] = guestOf(row, row.name ?? known?.name);
  }
  const missed: Record<number, number> = {};
  for (const { vmid } of Object.values(guests)) {
    if (there.has(vmid)) continue;
    if (world.missed[vmid]) delete guests[vmid];
    else missed[vmid] = 1;
  }
  world.missed = missed;
}

const isAsBefore = (known: Guests[number], row: GuestRow): boolean =>
  known.status === row.status &&
  known.node === row.node &&
  known.type === row.type &&
  known.name === row.name &&
  known.lock === row.lock &&
  known.pool === row.pool &&
  known.hastate === row.hastate &&
  known.tags.join(';') === (row.tags ?? '');

const guestOf = (row: GuestRow, called: string | undefined): Guests[number] => ({
  vmid: row.vmid,
  type: row.type,
  node: row.node,
  status: row.status || 'unknown',
  tags: row.tags ? row.tags.split(/[;, ]+/).filter(Boolean) : [],
  ...(called ? { name: called } : {}),
  ...(row.lock ? { lock: row.lock } : {}),
  ...(row.pool ? { pool: row.pool } : {}),
  ...(row.hastate ? { hastate: row.hastate } : {}),
});

/** When it was last seen is written again after this many seconds: hundreds of nodes tell the same each minute. */
const SEEN_EVERY = 300;

function isSame(known: Syncs[string] | undefined, row: JobRow, at: number): boolean {
  if (known === undefined || at - known.at >= SEEN_EVERY || at < known.at) return false;
  return known.lastSync === row.last_sync && known.target === row.target && known.source === row.source;
}

/** A reversed job starts again at 0 (PVE 9.2): that is no sync, and wipes out none that is known. */
function seeSyncs({ syncs }: WorldMemory, data: unknown, at: number): void {
  for (const row of readJobRows(data)) {
    const { id, guest, source, target, last_sync } = row;
    if (guest === undefined || last_sync <= 0 || isSame(syncs[id], row, at)) continue;
    syncs[id] = { guest, target, lastSync: last_sync, at, ...(source ? { source } : {}) };
  }
}
