import type { ChangeOf } from '../../src/core/changes/change.ts';
import type { ClusterReader } from '../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { mayBeDisk, mayHoldDisks } from '../../src/core/pve/content-types.ts';
import { tokenCannotSeeBackups } from '../backup/inventory/token-rights.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { askEachNode } from '../cluster/reading/per-node.ts';
import type { NodeStorage } from '../storage/usage/row.ts';
import { takesBackups } from './backups.ts';

/**
 * A trace outlives a destroyed guest under its vmid. A new guest with that number inherits all of it: its backups push the
 * old ones out, and its replication deletes old disks on the target (pve-manager 9.2, source).
 */
export type VmidTrace =
  | { readonly kind: 'backup'; readonly vmid: number; readonly storage: string; readonly at: number }
  | { readonly kind: 'disk'; readonly vmid: number; readonly storage: string; readonly node: string }
  | { readonly kind: 'backup-job' | 'excluded' | 'replication' | 'ha'; readonly vmid: number; readonly id: string };

/** Something that may hold traces and cannot be read. `name` is for people: `storage pbs`. */
interface UnreadPlace {
  readonly kind: 'unread';
  readonly name: string;
}

type Findings = readonly (VmidTrace | UnreadPlace)[];

export interface VmidTraces {
  /** Those of existing guests are included. */
  readonly byVmid: ReadonlyMap<number, readonly VmidTrace[]>;
  /** While this names anything, a vmid without traces is not known to be unused. */
  readonly unread: readonly string[];
}

/** In a cluster with more nodes, only the storages of the nodes that a new guest uses are looked at. */
const FEW_NODES = 16;

/** `relevantNodes` are the nodes that the new guest uses. What cannot be read does not prevent a new guest. */
export async function readVmidTraces(
  { everything }: Pick<PlanContext, 'everything'>,
  relevantNodes: readonly string[],
): Promise<VmidTraces> {
  // Whoever asks for traces needs the numbers of other clusters next, so both are read side by side.
  void Promise.allSettled([everything.sharedVmids?.()]);
  const found = (await Promise.all([tracesOnStorages(everything, relevantNodes), tracesInJobs(everything)])).flat();
  const traces = found.filter((finding) => finding.kind !== 'unread');
  const unread = found.filter((finding) => finding.kind === 'unread').map(({ name }) => name);
  return { byVmid: Map.groupBy(traces, ({ vmid }) => vmid), unread: [...new Set(unread)] };
}

/** A command avoids these when it chooses a vmid. The check `used-number` says what could not be read. */
export const readUsedVmids = async (
  context: Pick<PlanContext, 'everything'>,
  relevantNodes: readonly string[] = [],
): Promise<ReadonlySet<number>> => new Set((await readVmidTraces(context, relevantNodes)).byVmid.keys());

async function tracesOnStorages(reader: ClusterReader, relevantNodes: readonly string[]): Promise<Findings> {
  const all = await reader.nodes();
  const areFew = all.filter(({ online }) => online).length <= FEW_NODES;
  const nodes = all.filter(({ name }) => areFew || relevantNodes.includes(name));
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const storagesByNode = await askEachNode(up, (node) => reader.storages(node));
  const places = [...storagesByNode].flatMap(([node, storages]) =>
    storages.filter(({ disabled }) => !disabled).map((storage) => ({ node, storage })),
  );
  // Shared storages come first, so that a card which names only a few names the Backup Server.
  const sharedFirst = places.toSorted((a, b) => Number(b.storage.shared) - Number(a.storage.shared));
  const lists = [...Map.groupBy(sharedFirst, nameStorage).values()].flatMap((group) => {
    const place = group.find(({ storage }) => storage.active) ?? group[0];
    return place ? [backupsOn(place, reader), disksOn(place, reader)] : [];
  });
  const unanswered = nodes.filter(({ name }) => !storagesByNode.has(name));
  return [
    ...(await Promise.all(lists)).flat(),
    ...unanswered.map(({ name }) => unreadPlace(`the storages of ${name}`)),
  ];
}

const unreadPlace = (name: string): UnreadPlace => ({ kind: 'unread', name });

const nameStorage = ({ node, storage }: NodeStorage): string =>
  storage.shared ? `storage ${storage.id}` : `storage ${storage.id} of ${node}`;

async function backupsOn(place: NodeStorage, reader: ClusterReader): Promise<Findings> {
  const { node, storage } = place;
  if (!takesBackups(storage)) return [];
  if (!storage.active) return [unreadPlace(nameStorage(place))];
  const [found, areHidden] = await Promise.all([
    findIn(nameStorage(place), reader.storedBackups(node, storage.id), ({ vmid, at }) => [
      { kind: 'backup', vmid, storage: storage.id, at },
    ]),
    tokenCannotSeeBackups(reader, storage.id),
  ]);
  // Proxmox answers such a token with an empty list, and not with an error.
  return areHidden ? [...found, unreadPlace(nameStorage(place))] : found;
}

async function disksOn(place: NodeStorage, reader: ClusterReader): Promise<Findings> {
  const { node, storage } = place;
  if (!mayHoldDisks(storage.content)) return [];
  if (!storage.active) return [unreadPlace(nameStorage(place))];
  return findIn(nameStorage(place), reader.contents(node, storage.id), ({ vmid, ...volume }) => {
    if (vmid === undefined || !mayBeDisk(volume)) return [];
    return [{ kind: 'disk', vmid, storage: storage.id, node }];
  });
}

async function tracesInJobs(reader: ClusterReader): Promise<Findings> {
  const lists = await Promise.all([
    findIn('the backup jobs', reader.backupJobs(), ({ id, vmids, exclude }) => [
      ...vmids.map((vmid) => ({ kind: 'backup-job' as const, vmid, id })),
      ...exclude.map((vmid) => ({ kind: 'excluded' as const, vmid, id })),
    ]),
    findIn('the replication jobs', reader.replicationJobs(), ({ id, guest }) => [
      { kind: 'replication', vmid: guest, id },
    ]),
    findIn('HA', reader.haServices(), ({ sid }) => [{ kind: 'ha', vmid: Number(sid.split(':')[1]), id: sid }]),
  ]);
  return lists.flat();
}

async function findIn<T>(
  name: string,
  list: Promise<readonly T[]>,
  tracesOf: (item: T) => readonly VmidTrace[],
): Promise<Findings> {
  const answer = await attempt(() => list);
  return 'value' in answer ? answer.value.flatMap(tracesOf) : [unreadPlace(name)];
}

/** A destroyed guest is restored from its own backup under its own number, so all that the number has is its own. */
export const restoresOwnVmid = ({ vmid, backup = '' }: ChangeOf<'create'>): boolean => vmidOfBackup(backup) === vmid;

export const vmidOfBackup = (volid: string): number =>
  Number(/(?:vzdump-(?:lxc|qemu)-|backup\/(?:ct|vm)\/)(\d+)/.exec(volid)?.[1]);
