import type { ClusterReader } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { Guest, GuestDetail } from '../guests.ts';
import type { Plan } from '../plan.ts';
import { identityOf } from '../pve/guest-config.ts';
import { fewAtOnce } from '../slices.ts';
import { actionsOf } from './actions.ts';
import type { ChangedGuest, ChangeOf, GuestAction, GuestChange } from './change.ts';
import { highestRisk } from './risk.ts';

/** A guest as the cluster lists it, and its configuration where that can be read. */
export interface ReadGuest {
  readonly guest: Guest;
  readonly detail: GuestDetail | undefined;
}

/** Those of these numbers that exist. */
export async function readGuests(
  vmids: ReadonlySet<number>,
  reader: ClusterReader,
): Promise<ReadonlyMap<number, ReadGuest>> {
  if (vmids.size === 0) return new Map();
  const [guests, templates, nodes] = await Promise.all([reader.guests(), reader.guestTemplates(), reader.nodes()]);
  const online = new Set(nodes.filter((node) => node.online).map(({ name }) => name));
  const wanted = [...guests, ...templates].filter(({ vmid }) => vmids.has(vmid));
  const read = await fewAtOnce(wanted, async (guest) => {
    const detail = online.has(guest.node) ? await configurationOf(guest, reader) : undefined;
    return [guest.vmid, { guest, detail }] as const;
  });
  return new Map(read);
}

/** What cannot be read stays unknown, and policies take that for the strictest case. */
async function configurationOf(guest: Guest, reader: ClusterReader): Promise<GuestDetail | undefined> {
  try {
    return await reader.guestConfigured(guest);
  } catch (error) {
    if (error instanceof Failed) return undefined;
    throw error;
  }
}

export function changedGuest(
  cluster: string,
  { guest, detail }: ReadGuest,
  changes: readonly GuestChange[],
  more: readonly GuestAction[],
): ChangedGuest {
  const { vmid, type, name, node, pool } = guest;
  const actions = [...changes.flatMap((change) => actionsOf(change, guest)), ...more];
  return {
    cluster,
    vmid,
    type,
    name,
    node,
    tags: (detail ?? guest).tags.toSorted(),
    pool,
    joins: changes.map((change) => (change.kind === 'join-backup-job' ? change.pool : undefined)).find(Boolean),
    protected: detail?.protection ?? 'unknown',
    identity: detail && identityOf(detail),
    actions: eachOnce(actions),
  };
}

const eachOnce = (actions: readonly GuestAction[]): readonly GuestAction[] =>
  [...Map.groupBy(actions, ({ action }) => action)].map(([action, same]) => ({
    action,
    risk: highestRisk('routine', same),
    ...(same.some(({ needsPermit }) => needsPermit) ? { needsPermit: true } : {}),
  }));

/**
 * What a run does to a guest of its own making is part of making it. Besides what a check has found, only the ways into
 * it are asked about. A restored copy holds the data of its original, so it counts as one of that pool and those tags.
 */
export function newGuest(
  { cluster, target }: Plan,
  { vmid, type, node, given }: ChangeOf<'create'>,
  changes: readonly GuestChange[],
  more: readonly GuestAction[],
): ChangedGuest {
  const waysIn = changes.filter(({ kind }) => kind === 'access' || kind === 'web');
  return {
    cluster,
    vmid,
    type,
    name: given['hostname'] ?? given['name'] ?? target.name,
    node,
    tags: target.tags ?? [],
    pool: given['pool'] ?? target.pool,
    protected: target.protected === true,
    isNew: true,
    actions: eachOnce([...waysIn.flatMap((change) => actionsOf(change, { type, status: 'stopped' })), ...more]),
  };
}
