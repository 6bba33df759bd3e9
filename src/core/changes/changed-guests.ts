import type { ClusterReader } from '../cluster/cluster.ts';
import type { Guest, GuestDetail } from '../cluster/guests.ts';
import { unlessFailed } from '../failure.ts';
import type { Plan } from '../plans/plan.ts';
import { guestIdentityOf } from '../pve/guest-config.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import type { ChangedGuest, ChangeOf, GuestAction, GuestChange } from './change.ts';
import { equivalentActionsOf, labelsAfter } from './guest-actions.ts';
import { highestRisk } from './risk.ts';

/** A guest as the cluster lists it, and its configuration where that can be read. */
export interface GuestWithDetail {
  readonly guest: Guest;
  readonly detail: GuestDetail | undefined;
}

/** Reads the guests and templates with these vmids. Those that do not exist are left out. */
export async function readGuestsWithDetail(
  vmids: ReadonlySet<number>,
  reader: ClusterReader,
): Promise<ReadonlyMap<number, GuestWithDetail>> {
  if (vmids.size === 0) return new Map();
  const [guests, templates, nodes] = await Promise.all([reader.guests(), reader.guestTemplates(), reader.nodes()]);
  const online = new Set(nodes.filter((node) => node.online).map(({ name }) => name));
  const wanted = [...guests, ...templates].filter(({ vmid }) => vmids.has(vmid));
  const entries = await mapWithLimit(wanted, async (guest): Promise<readonly [number, GuestWithDetail]> => {
    if (!online.has(guest.node)) return [guest.vmid, { guest, detail: undefined }];
    return [guest.vmid, { guest, detail: await tryReadConfiguration(guest, reader) }];
  });
  return new Map(entries);
}

/** What cannot be read stays unknown, and policies take that for the strictest case. */
function tryReadConfiguration(guest: Guest, reader: ClusterReader): Promise<GuestDetail | undefined> {
  return unlessFailed(() => reader.guestDetailFromConfig(guest));
}

/** Describes an existing guest for the policies. `actionsFromChecks` count besides those of its changes. */
export function describeChangedGuest(
  cluster: string,
  { guest, detail }: GuestWithDetail,
  changes: readonly GuestChange[],
  actionsFromChecks: readonly GuestAction[],
): ChangedGuest {
  const { vmid, type, node, pool } = guest;
  const actions = [...changes.flatMap((change) => equivalentActionsOf(change, guest)), ...actionsFromChecks];
  const joinedPools = changes.filter((change) => change.kind === 'join-backup-job').map((change) => change.pool);
  return {
    cluster,
    vmid,
    type,
    name: guest.name || (detail?.name ?? ''),
    node,
    tags: (detail ?? guest).tags.toSorted(),
    pool,
    joins: joinedPools.find(Boolean),
    becomes: labelsAfter({ tags: (detail ?? guest).tags, pool }, changes),
    protected: detail?.protection ?? 'unknown',
    identity: detail && guestIdentityOf(detail),
    pveIdentity: (detail ?? guest).pveIdentity,
    actions: mergeActions(actions),
  };
}

/** Lists each action once, in its strictest form. */
function mergeActions(actions: readonly GuestAction[]): readonly GuestAction[] {
  const byName = Map.groupBy(actions, ({ action }) => action);
  return [...byName].map(([action, duplicates]): GuestAction => {
    const risk = highestRisk('routine', duplicates);
    if (duplicates.some(({ needsPermit }) => needsPermit)) return { action, risk, needsPermit: true };
    return { action, risk };
  });
}

/**
 * Describes a guest that the run creates. What the run does to it is part of creating it, so policies are asked only
 * about its creation, SSH and web access to it, and what checks have found. A copy holds the data of its original, so
 * it counts as having that pool and those tags.
 */
export function describeNewGuest(
  { cluster, target }: Plan,
  { vmid, type, node, given }: ChangeOf<'create'>,
  changes: readonly GuestChange[],
  actionsFromChecks: readonly GuestAction[],
): ChangedGuest {
  const judged = changes.filter(({ kind }) => kind === 'create' || kind === 'access' || kind === 'web');
  const actions = judged.flatMap((change) => equivalentActionsOf(change, { type, status: 'stopped' }));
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
    actions: mergeActions([...actions, ...actionsFromChecks]),
  };
}
