import type { Observation } from '../../../../core/news.ts';
import { pathOf } from '../../read.ts';
import { nodeQuestion } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import { DEFINITIONS, queries } from './asks.ts';
import { holdersOf } from './holders.ts';
import { initialMemory, type SpaceMemory } from './memory.ts';
import { membersOf } from './places.ts';
import { gapsOf, tableOf } from './report.ts';
import { forgetGuests, seeRootDisks, seeVolumes } from './see-containers.ts';
import { seeDatastores, seeDefinitions, seePools, seeRoots, seeStorages } from './see-storages.ts';
import { AGENT, seeAgent, seeAgentsOfNode } from './see-vms.ts';
import { troublesOf } from './troubles.ts';

/** Monitors everything that can fill up: storages, ZFS pools, the root disks of nodes and the disks of guests. */

export const RESOURCES = '/cluster/resources';
export const DATASTORES = '/status/datastore-usage';
const POOL_LIST_PATH = /^\/nodes\/([A-Za-z0-9][\w.-]*)\/disks\/zfs$/;
const QUESTIONS = ['volumes', 'filesystems', 'holders'];

function readsEndpoint(endpoint: string): boolean {
  const path = pathOf(endpoint);
  if ([RESOURCES, DATASTORES, pathOf(DEFINITIONS)].includes(path) || POOL_LIST_PATH.test(path) || AGENT.test(path))
    return true;
  return QUESTIONS.includes(nodeQuestion(endpoint)?.question ?? '');
}

function record(memory: SpaceMemory, observation: Observation, context: Scene): void {
  const path = pathOf(observation.endpoint);
  const asked = nodeQuestion(observation.endpoint);
  const vmid = AGENT.exec(path)?.[1];
  if (vmid) seeAgent(memory, Number(vmid), observation, context);
  else if (asked?.question === 'volumes') seeVolumes(memory, observation, context);
  else if (asked?.question === 'filesystems') seeAgentsOfNode(memory, observation, context);
  else if (asked) memory.holders[asked.node] = holdersOf(observation);
  else if (observation.status === 200 && Array.isArray(observation.data))
    recordList(memory, observation, observation.data, context);
}

function recordList(memory: SpaceMemory, observation: Observation, list: readonly unknown[], context: Scene): void {
  const path = pathOf(observation.endpoint);
  const node = POOL_LIST_PATH.exec(path)?.[1];
  if (node) seePools(memory, node, list, context);
  else if (path === DATASTORES) seeDatastores(memory, observation, context);
  else if (path !== RESOURCES) seeDefinitions(memory, list);
  else if (list.length > 0) {
    memory.seenAt = context.at;
    seeStorages(memory, observation, context);
    seeRoots(memory, observation, context);
    seeRootDisks(memory, observation, context);
    forgetGuests(memory, context);
  }
}

function assess(memory: SpaceMemory, context: Scene): Judged | undefined {
  const members = membersOf(memory);
  const table = tableOf(members, memory, context);
  if (!table?.rows.length && Object.keys(memory.told).length === 0) return undefined;
  const found = troublesOf(members, memory, context);
  const full = found.troubles.length;
  return {
    ...found,
    ...gapsOf(memory, context),
    state: full === 0 ? 'OK' : `${full} SHORT of space`,
    seenAt: memory.seenAt ?? context.at,
    table,
  };
}

export const spaceSystem: System<SpaceMemory> = {
  system: 'space',
  title: 'Space',
  kinds: { bad: 'disk-full', ok: 'disk-ok' },
  initialMemory,
  queries,
  readsEndpoint,
  record,
  assess,
};
