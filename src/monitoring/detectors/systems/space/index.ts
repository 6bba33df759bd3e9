import type { Observation } from '../../../../core/news.ts';
import { pathOf } from '../../read.ts';
import { nodeQuestion } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import { asks, DEFINITIONS } from './asks.ts';
import { holdersOf } from './holders.ts';
import { blank, type SpaceMemory } from './memory.ts';
import { membersOf } from './places.ts';
import { gapsOf, tableOf } from './report.ts';
import { forgetGuests, seeRootDisks, seeVolumes } from './see-containers.ts';
import { seeDatastores, seeDefinitions, seePools, seeRoots, seeStorages } from './see-storages.ts';
import { AGENT, seeAgent, seeAgentsOfNode } from './see-vms.ts';
import { troublesOf } from './troubles.ts';

/** Everything that can fill up: storages, ZFS pools, the root disks of nodes and the disks of guests. */

export const RESOURCES = '/cluster/resources';
export const DATASTORES = '/status/datastore-usage';
const POOLS = /^\/nodes\/([A-Za-z0-9][\w.-]*)\/disks\/zfs$/;
const QUESTIONS = ['volumes', 'filesystems', 'holders'];

function wants(endpoint: string): boolean {
  const path = pathOf(endpoint);
  if ([RESOURCES, DATASTORES, pathOf(DEFINITIONS)].includes(path) || POOLS.test(path) || AGENT.test(path)) return true;
  return QUESTIONS.includes(nodeQuestion(endpoint)?.question ?? '');
}

function see(memory: SpaceMemory, seen: Observation, scene: Scene): void {
  const path = pathOf(seen.endpoint);
  const asked = nodeQuestion(seen.endpoint);
  const vmid = AGENT.exec(path)?.[1];
  if (vmid) seeAgent(memory, Number(vmid), seen, scene);
  else if (asked?.question === 'volumes') seeVolumes(memory, seen, scene);
  else if (asked?.question === 'filesystems') seeAgentsOfNode(memory, seen, scene);
  else if (asked) memory.holders[asked.node] = holdersOf(seen);
  else if (seen.status === 200 && Array.isArray(seen.data)) seeList(memory, seen, seen.data, scene);
}

function seeList(memory: SpaceMemory, seen: Observation, list: readonly unknown[], scene: Scene): void {
  const path = pathOf(seen.endpoint);
  const node = POOLS.exec(path)?.[1];
  if (node) seePools(memory, node, list, scene);
  else if (path === DATASTORES) seeDatastores(memory, seen, scene);
  else if (path !== RESOURCES) seeDefinitions(memory, list);
  else if (list.length > 0) {
    memory.seenAt = scene.at;
    seeStorages(memory, seen, scene);
    seeRoots(memory, seen, scene);
    seeRootDisks(memory, seen, scene);
    forgetGuests(memory, scene);
  }
}

function judge(memory: SpaceMemory, scene: Scene): Judged | undefined {
  const members = membersOf(memory);
  const table = tableOf(members, memory, scene);
  if (!table?.rows.length && Object.keys(memory.told).length === 0) return undefined;
  const found = troublesOf(members, memory, scene);
  const full = found.troubles.length;
  return {
    ...found,
    ...gapsOf(memory, scene),
    state: full === 0 ? 'OK' : `${full} SHORT of space`,
    seenAt: memory.seenAt ?? scene.at,
    table,
  };
}

export const spaceSystem: System<SpaceMemory> = {
  system: 'space',
  title: 'Space',
  kinds: { bad: 'disk-full', ok: 'disk-ok' },
  blank,
  asks,
  wants,
  see,
  judge,
};
