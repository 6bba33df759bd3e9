import type { ChangeOf } from '../../src/core/changes/change.ts';
import type { ClusterReader, Storage } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { askEachNode } from '../cluster/reading/per-node.ts';
import { takesBackups } from './backups.ts';

/**
 * A trace outlives a destroyed guest under its vmid. A new guest with that number inherits all of it: its backups push the
 * old ones out, and its replication deletes old disks on the target (pve-manager 9.2, source).
 */
export type VmidTrace =
  | { readonly kind: 'backup'; readonly vmid: number; readonly storage: string; readonly at: number }
  | { readonly kind: 'disk'; readonly vmid: number; readonly storage: string; readonly node: string }
  | { readonly kind: 'backup-job' | 'excluded' | 'replication' | 'ha'; readonly vmid: number; readonly id: string };

/** In a cluster with more nodes, only the storages of the nodes that a new guest uses are looked at. */
const FEW_NODES = 16;

/**
 * Returns the traces by vmid, those of existing guests included. `relevantNodes` are the nodes that the new guest uses.
 * What cannot be read does not prevent a new guest; the checks name it where a job would delete something.
 */
export async function readVmidTraces(
  { everything }: Pick<PlanContext, 'everything'>,
  relevantNodes: readonly string[],
): Promise<ReadonlyMap<number, readonly VmidTrace[]>> {
  const traces = await Promise.all([tracesOnStorages(everything, relevantNodes), tracesInJobs(everything)]);
  return Map.groupBy(traces.flat(), ({ vmid }) => vmid);
}

/** A command avoids these when it chooses a vmid. */
export const readUsedVmids = async (
  context: Pick<PlanContext, 'everything'>,
  relevantNodes: readonly string[] = [],
): Promise<ReadonlySet<number>> => new Set((await readVmidTraces(context, relevantNodes)).keys());

async function tracesOnStorages(
  reader: ClusterReader,
  relevantNodes: readonly string[],
): Promise<readonly VmidTrace[]> {
  const up = (await reader.nodes()).filter(({ online }) => online).map(({ name }) => name);
  const nodes = up.length <= FEW_NODES ? up : up.filter((name) => relevantNodes.includes(name));
  const places = [...(await askEachNode(nodes, (node) => reader.storages(node)))].flatMap(([node, storages]) =>
    storages.filter(({ active }) => active).map((storage) => ({ node, storage })),
  );
  const distinct = Map.groupBy(places, ({ node, storage }) => (storage.shared ? storage.id : `${node}/${storage.id}`));
  const lists = [...distinct.values()].flatMap((group) => {
    const { node, storage } = group[0]!;
    return [backupsOn(node, storage, reader), disksOn(node, storage, reader)];
  });
  return (await Promise.all(lists)).flat();
}

async function backupsOn(node: string, storage: Storage, reader: ClusterReader): Promise<readonly VmidTrace[]> {
  if (!takesBackups(storage)) return [];
  const backups = await emptyIfUnreadable(() => reader.storedBackups(node, storage.id));
  return backups.map(({ vmid, at }) => ({ kind: 'backup', vmid, storage: storage.id, at }));
}

const isDisk = (content: string): boolean => content === 'rootdir' || content === 'images';

async function disksOn(node: string, storage: Storage, reader: ClusterReader): Promise<readonly VmidTrace[]> {
  if (!storage.content.some(isDisk)) return [];
  const volumes = await emptyIfUnreadable(() => reader.contents(node, storage.id));
  return volumes.flatMap(({ vmid, content }): VmidTrace[] => {
    if (vmid === undefined || !isDisk(content)) return [];
    return [{ kind: 'disk', vmid, storage: storage.id, node }];
  });
}

async function tracesInJobs(reader: ClusterReader): Promise<readonly VmidTrace[]> {
  const [backups, replications, services] = await Promise.all([
    emptyIfUnreadable(() => reader.backupJobs()),
    emptyIfUnreadable(() => reader.replicationJobs()),
    emptyIfUnreadable(() => reader.haServices()),
  ]);
  return [
    ...backups.flatMap(({ id, vmids }) => vmids.map((vmid) => ({ kind: 'backup-job' as const, vmid, id }))),
    ...backups.flatMap(({ id, exclude }) => exclude.map((vmid) => ({ kind: 'excluded' as const, vmid, id }))),
    ...replications.map(({ id, guest }) => ({ kind: 'replication' as const, vmid: guest, id })),
    ...services.map(({ sid }) => ({ kind: 'ha' as const, vmid: Number(sid.split(':')[1]), id: sid })),
  ];
}

async function emptyIfUnreadable<T>(read: () => Promise<readonly T[]>): Promise<readonly T[]> {
  return answerOf(await attempt(read)) ?? [];
}

/** A destroyed guest is restored from its own backup under its own number, so all that the number has is its own. */
export const restoresOwnVmid = ({ vmid, backup = '' }: ChangeOf<'create'>): boolean =>
  Number(/(?:vzdump-(?:lxc|qemu)-|backup\/(?:ct|vm)\/)(\d+)/.exec(backup)?.[1]) === vmid;
