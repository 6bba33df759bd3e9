import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { PlanChange } from '../../../src/core/changes/change.ts';
import type { ClusterReader, Guest, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import { setupAtNextStart } from '../../../src/core/cluster/guests.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { haSid } from '../../../src/core/ha/ha.ts';
import { readHaView } from '../../../src/core/ha/ha-moves.ts';
import { runsJob } from '../../../src/core/operations/replication.ts';
import { isRestoredSinceRun } from '../../../src/core/pve/replication-health.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { askEachNode } from '../../cluster/reading/per-node.ts';
import { adviceIfStranded } from '../../ha/survival/stranded.ts';
import { readEmptiedNodes } from '../../node/drain/emptied-nodes.ts';
import { findHaService } from '../ha-and-tags.ts';
import { readListedSizes } from '../placement/disk-copies.ts';
import { readNodeEquipment } from '../placement/equipment.ts';
import { addStoredFiles } from '../placement/files.ts';
import { nodesTooOldFor, TOO_OLD_REASON } from '../placement/identity.ts';
import { addNodeInterfaces } from '../placement/vlans.ts';
import type { MigrationFacts } from './facts.ts';
import { needsSameProcessor } from './live.ts';
import { readOldCloudInitDrives } from './old-cloud-init.ts';
import { readOutsideSnapshots, type SnapshotContext } from './zfs-snapshots.ts';

type Context = SnapshotContext & Pick<PlanContext, 'kept' | 'underWay'>;

/** Reads what {@link migrationTargets} needs, in two round trips at most: hidden guests count as well. */
export async function readMigrationFacts(guest: Guest, context: Context): Promise<MigrationFacts> {
  const { everything: reader } = context;
  const [facts, states, inSnapshots, objections] = await Promise.all([
    readFactsForSettings(guest, context),
    attempt(() => reader.replicationState(guest.node)),
    reader.snapshotVolumes(guest),
    attempt(() => reader.migrationObstacles(guest)),
  ]);
  const reported = [...(answerOf(objections)?.nodes ?? [])];
  const reportedTooOld = reported.filter(([, { others }]) => others?.includes(TOO_OLD_REASON));
  return {
    ...facts,
    states: answerOf(states),
    ifStranded: await adviceIfStranded(guest, findHaService(guest, facts.services), reader),
    inSnapshots,
    objections: answerOf(objections),
    tooOld: [...facts.tooOld, ...reportedTooOld.map(([node]) => node)],
  };
}

async function readFactsForSettings(listed: Guest, context: Context) {
  const { everything: reader } = context;
  const [guest, cluster] = await Promise.all([reader.guestDetail(listed), readClusterFacts(context)]);
  const up = cluster.nodes.filter(({ online }) => online).map(({ name }) => name);
  const setups = [guest, setupAtNextStart(guest)];
  // Applying pending settings writes the configuration, which gives a guest its identity.
  const needsIdentity = guest.pveIdentity ?? (guest.type === 'lxc' && guest.status !== 'stopped' && guest.next);
  const [equipped, processors, listedSizes, tooOld, oldDrives, outsideSnapshots] = await Promise.all([
    addStoredFiles(cluster, setups, reader).then((read) => addNodeInterfaces(read, setups, reader)),
    readProcessorModels(needsSameProcessor(guest) ? up : [], reader),
    readListedSizes(guest, reader),
    nodesTooOldFor(guest.node, needsIdentity ? up : [], reader),
    readOldCloudInitDrives(guest, up, cluster, reader),
    readOutsideSnapshots(guest, cluster, context),
  ]);
  return { ...equipped, processors, listedSizes, tooOld, oldDrives, outsideSnapshots };
}

/** These facts are read once for a plan, since a drain needs them for each of its guests. */
const readClusterFacts = cachePerObject(async (context: Context) => {
  const { everything: reader, reader: asker } = context;
  const [equipment, emptied, jobs, services, ha, visible] = await Promise.all([
    readNodeEquipment(reader),
    readEmptiedNodes(context),
    reader.replicationJobs(),
    reader.haServices(),
    readHaView(reader),
    asker.guests(),
  ]);
  return { ...equipment, emptied, jobs, services, ha, visibleSids: new Set(visible.map(haSid)) };
});

async function readProcessorModels(
  nodes: readonly string[],
  reader: ClusterReader,
): Promise<ReadonlyMap<string, string>> {
  const models = await askEachNode(nodes, async (name) => (await reader.node(name)).cpuModel);
  const byNode = new Map<string, string>();
  for (const [node, model] of models) {
    if (model !== undefined) byNode.set(node, model);
  }
  return byNode;
}

/** Returns the facts as they will be once the maintenance of that node has ended. */
export function assumeNodeReturned(facts: MigrationFacts, node: string): MigrationFacts {
  const { nodes, emptied, objections } = facts;
  const objected = [...(objections?.nodes ?? [])].map(([name, lacks]) => [name, { ...lacks, ha: false }] as const);
  return {
    ...facts,
    nodes: nodes.map((listed) => (listed.name === node ? { ...listed, hastate: 'online' } : listed)),
    emptied: new Map([...emptied].filter(([name]) => name !== node)),
    objections: objections && { ...objections, nodes: new Map(objected) },
  };
}

/** Returns the facts as they will be once the jobs have run that these changes enable. */
export function assumeReplicated(facts: MigrationFacts, changes: readonly PlanChange[]): MigrationFacts {
  // A run may not mend what an overwrite has broken.
  const willCopy = (state: ReplicationState) => runsJob(changes, state.id) && !isRestoredSinceRun(state);
  const states = facts.states?.map((state) => (willCopy(state) ? { ...state, lastGoodRun: 1, replicaAt: 1 } : state));
  return { ...facts, states };
}

/** Returns the facts as they will be once these nodes keep the identities of guests. */
export const assumeNodesUpgraded = (facts: MigrationFacts, nodes: readonly string[]): MigrationFacts => ({
  ...facts,
  tooOld: facts.tooOld?.filter((node) => !nodes.includes(node)),
});

/** Returns the facts as HA will see them once that node is in maintenance. */
export function assumeNodeEmptied(facts: MigrationFacts, node: string): MigrationFacts {
  const nodes = facts.nodes.map((listed) => (listed.name === node ? { ...listed, hastate: 'maintenance' } : listed));
  return { ...facts, nodes };
}
