import type { ClusterReader, Guest, GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { atNextStart } from '../../../src/core/guests.ts';
import { perObject } from '../../../src/core/per-object.ts';
import { isMedium } from '../../../src/core/pve/volumes.ts';
import { emptiedNodes } from '../emptied-nodes.ts';
import { readEquipment } from '../fit/equipment.ts';
import { withFiles } from '../fit/files.ts';
import { attempt } from '../guests.ts';
import { perNode } from '../per-node.ts';
import { haSid } from '../risks.ts';
import { needsProcessor } from './alive.ts';
import type { Surroundings } from './parts.ts';

type Context = Pick<PlanContext, 'reader' | 'everything' | 'kept' | 'underWay'>;

/** Reads what {@link migrationTargets} needs, in two round trips at most: hidden guests count as well. */
export async function surroundingsOf(guest: Guest, context: Context): Promise<Surroundings> {
  const { everything: reader } = context;
  const [ofGuest, states, inSnapshots, objections] = await Promise.all([
    withItsSettings(guest, context),
    attempt(() => reader.replicationState(guest.node)),
    reader.snapshotVolumes(guest),
    attempt(() => reader.moveObjections(guest)),
  ]);
  return {
    ...ofGuest,
    states: 'value' in states ? states.value : undefined,
    inSnapshots,
    objections: 'value' in objections ? objections.value : undefined,
  };
}

async function withItsSettings(listed: Guest, context: Context) {
  const { everything: reader } = context;
  const [guest, cluster] = await Promise.all([reader.guestDetail(listed), sameForAll(context)]);
  const up = cluster.nodes.filter(({ online }) => online).map(({ name }) => name);
  const [equipped, processors, listedSizes] = await Promise.all([
    withFiles(cluster, [guest, atNextStart(guest)], reader),
    processorsOf(needsProcessor(guest) ? up : [], reader),
    sizesOf(guest, reader),
  ]);
  return { ...equipped, processors, listedSizes };
}

/** A drain asks for each of its guests. */
const sameForAll = perObject(async (context: Context) => {
  const { everything: reader, reader: asker } = context;
  const [equipment, emptied, jobs, services, homes, visible] = await Promise.all([
    readEquipment(reader),
    emptiedNodes(context),
    reader.replicationJobs(),
    reader.haServices(),
    reader.haHomes(),
    asker.guests(),
  ]);
  return { ...equipment, emptied, jobs, services, homes, seen: new Set(visible.map(haSid)) };
});

async function processorsOf(nodes: readonly string[], reader: ClusterReader): Promise<ReadonlyMap<string, string>> {
  const models = await perNode(nodes, async (name) => (await reader.node(name)).cpuModel);
  return new Map([...models].flatMap(([node, model]) => (model === undefined ? [] : [[node, model] as const])));
}

/** A storage lists a volume without a limit with the size 0. */
async function sizesOf({ node, volumes }: GuestDetail, reader: ClusterReader): Promise<ReadonlyMap<string, number>> {
  const unsized = volumes.filter(({ bytes, volid }) => bytes === undefined && !isMedium(volid));
  const storages = new Set(unsized.flatMap(({ storage }) => storage ?? []));
  const lists = await Promise.all([...storages].map((id) => attempt(() => reader.contents(node, id))));
  const listed = lists.flatMap((list) => ('value' in list ? list.value : []));
  return new Map(listed.filter(({ size }) => size > 0).map(({ volid, size }) => [volid, size]));
}

/** As it will be once the maintenance of that node has ended. */
export function asReturned(around: Surroundings, node: string): Surroundings {
  const { nodes, emptied, objections } = around;
  const objected = [...(objections?.nodes ?? [])].map(([name, lacks]) => [name, { ...lacks, ha: false }] as const);
  return {
    ...around,
    nodes: nodes.map((each) => (each.name === node ? { ...each, hastate: 'online' } : each)),
    emptied: new Map([...emptied].filter(([name]) => name !== node)),
    objections: objections && { ...objections, nodes: new Map(objected) },
  };
}

/** As HA will see it once that node is in maintenance. */
export function asEmptied(around: Surroundings, node: string): Surroundings {
  const nodes = around.nodes.map((each) => (each.name === node ? { ...each, hastate: 'maintenance' } : each));
  return { ...around, nodes };
}
