import { unhurried } from '../../../../core/system-paces.ts';
import { type Concerning, concernedAfter } from '../concerned.ts';
import { ANSWERED, askNodes, nodeQuestion, unread } from '../readings.ts';
import type { Ask, Judged, Scene, System, Trouble } from '../system.ts';
import { worsened } from '../worsened.ts';
import { endsOf } from './ends.ts';
import { type SanMemory, see, wants } from './memory.ts';
import { pathsOf, pathTroubles } from './paths.ts';
import { described, stateOf } from './report.ts';
import { isActive, poolName, spaceOf, spaceTroubles } from './space.ts';
import { volumeTroubles } from './volumes.ts';

/** iSCSI, multipath and LVM. Without SSH only thin pools can be seen. */

function asks(memory: SanMemory, scene: Scene): Ask[] {
  const { nodes, limits } = scene.world;
  const withAgent = new Set(limits.withAgent.filter((node) => memory.iscsi[node]?.failed?.status !== ANSWERED.refused));
  // LVM reads every volume, and freezes with one that has no path.
  const mayAskLvm = (node: string) => withAgent.has(node) && !memory.standing[`san/${node}/cut-off`];
  const ofLvm = askNodes('lvm', memory.lvm, scene, unhurried(limits.pace));
  return [
    ...askNodes('multipath', memory.multipath, scene),
    ...askNodes('iscsi', memory.iscsi, scene),
    ...ofLvm.filter(({ endpoint }) => mayAskLvm(nodeQuestion(endpoint)!.node)),
    ...Object.entries(memory.storages)
      .filter(([node]) => !withAgent.has(node) && nodes[node]?.online)
      .filter(([node, all]) => all.some(({ thin }) => thin) || memory.lvm[node]?.good?.facts.thin.length)
      .map(([node]) => ({ endpoint: `/nodes/${node}/disks/lvmthin`, every: limits.pace.health })),
  ];
}

function judge(memory: SanMemory, scene: Scene): Judged | undefined {
  const found = { paths: pathsOf(memory, scene), ...spaceOf(memory, scene) };
  const ofPaths = found.paths.flatMap((paths) => pathTroubles(paths, memory));
  const cutOff = new Set(ofPaths.flatMap(({ nature, nodes = [] }) => (nature === 'data' ? nodes : [])));
  const troubles = [...ofPaths, ...volumeTroubles(memory, scene, cutOff), ...spaceTroubles(found, memory, scene)];
  troubles.push(...outgrown(memory, troubles));
  const { standing, concerned = {} } = memory;
  memory.standing = Object.fromEntries(troubles.map(({ key, subject }) => [key, subject]));
  memory.concerned = concernedAfter(concerned, troubles);
  const ending = Object.fromEntries(Object.entries(standing).filter(([key]) => !memory.standing[key]));
  const ends = endsOf(ending, concerned, found, memory);
  const times = (found.paths.length > 0 ? found.paths : [...found.groups, ...found.pools]).map(({ at }) => at);
  const hangs = Object.values(memory.lvm).some(({ failed }) => failed?.status === ANSWERED.hangs);
  if (times.length + troubles.length === 0 && !hangs) return undefined;
  const unknown = [
    ...unread('Paths', memory.multipath, scene),
    ...unread('iSCSI sessions', memory.iscsi, scene),
    ...unread('LVM', memory.lvm, scene),
    ...found.pools
      .filter((pool) => !isActive(pool))
      .map((pool) => `Thin pool ${poolName(pool)}: not active, or failed`),
  ];
  const state = stateOf(found, troubles, unknown.length === 0);
  return { state, seenAt: Math.min(scene.at, ...times), troubles, ...ends, unknown, ...described(found) };
}

function outgrown({ standing }: SanMemory, troubles: readonly Trouble[]): Concerning[] {
  const now = new Map(troubles.map((one) => [one.key, one]));
  return Object.keys(standing).flatMap((key) => {
    const worse = now.get(key.replace(/\/paths$/, '/cut-off').replace(/\/(meta)?data$/, '/stopped'));
    return worse && !now.has(key) ? { ...worsened(key, worse), about: [] } : [];
  });
}

export const sanSystem: System<SanMemory> = {
  system: 'san',
  title: 'SAN',
  kinds: { bad: 'san-trouble', ok: 'san-ok' },
  blank: { multipath: {}, iscsi: {}, lvm: {}, had: {}, storages: {}, levels: {}, standing: {}, forgetful: [] },
  asks,
  wants,
  see,
  judge,
};
