import { unhurried } from '../../../../core/system-paces.ts';
import { type Concerning, concernedAfter } from '../concerned.ts';
import { ANSWERED, askedNodeOf, askNodes, unread } from '../readings.ts';
import type { Ask, Judged, Scene, System, Trouble } from '../system.ts';
import { worsened } from '../worsened.ts';
import { endsOf } from './ends.ts';
import { readsEndpoint, record, type SanMemory } from './memory.ts';
import { pathsOf, pathTroubles } from './paths.ts';
import { described, stateOf } from './report.ts';
import { isActive, poolName, spaceOf, spaceTroubles } from './space.ts';
import { volumeTroubles } from './volumes.ts';

/** Monitors iSCSI, multipath and LVM. Without SSH only thin pools can be seen. */

function queries(memory: SanMemory, context: Scene): Ask[] {
  const { nodes, limits } = context.world;
  const withAgent = new Set(limits.withAgent.filter((node) => memory.iscsi[node]?.failed?.status !== ANSWERED.refused));
  // LVM reads every volume, and freezes with one that has no path.
  const mayAskLvm = (node: string) => withAgent.has(node) && !memory.standing[`san/${node}/cut-off`];
  const lvmQueries = askNodes('lvm', memory.lvm, context, unhurried(limits.pace));
  return [
    ...askNodes('multipath', memory.multipath, context),
    ...askNodes('iscsi', memory.iscsi, context),
    ...lvmQueries.filter(({ endpoint }) => mayAskLvm(askedNodeOf(endpoint))),
    ...Object.entries(memory.storages)
      .filter(([node]) => !withAgent.has(node) && nodes[node]?.online)
      .filter(([node, storages]) => storages.some(({ thin }) => thin) || memory.lvm[node]?.good?.facts.thin.length)
      .map(([node]) => ({ endpoint: `/nodes/${node}/disks/lvmthin`, every: limits.pace.health })),
  ];
}

function assess(memory: SanMemory, context: Scene): Judged | undefined {
  const layout = { paths: pathsOf(memory, context), ...spaceOf(memory, context) };
  const troublesOfPaths = layout.paths.flatMap((paths) => pathTroubles(paths, memory));
  const cutOff = new Set(troublesOfPaths.filter(({ nature }) => nature === 'data').flatMap(({ nodes = [] }) => nodes));
  const troubles = [
    ...troublesOfPaths,
    ...volumeTroubles(memory, context, cutOff),
    ...spaceTroubles(layout, memory, context),
  ];
  troubles.push(...keepOutgrownOpen(memory, troubles));
  const { standing, concerned = {} } = memory;
  memory.standing = Object.fromEntries(troubles.map(({ key, subject }) => [key, subject]));
  memory.concerned = concernedAfter(concerned, troubles);
  const ending = Object.fromEntries(Object.entries(standing).filter(([key]) => !memory.standing[key]));
  const ends = endsOf(ending, concerned, layout, memory);
  const times = (layout.paths.length > 0 ? layout.paths : [...layout.groups, ...layout.pools]).map(({ at }) => at);
  const hangs = Object.values(memory.lvm).some(({ failed }) => failed?.status === ANSWERED.hangs);
  if (times.length + troubles.length === 0 && !hangs) return undefined;
  const unknown = [
    ...unread('Paths', memory.multipath, context),
    ...unread('iSCSI sessions', memory.iscsi, context),
    ...unread('LVM', memory.lvm, context),
    ...layout.pools
      .filter((pool) => !isActive(pool))
      .map((pool) => `Thin pool ${poolName(pool)}: not active, or failed`),
  ];
  const state = stateOf(layout, troubles, unknown.length === 0);
  return { state, seenAt: Math.min(context.at, ...times), troubles, ...ends, unknown, ...described(layout) };
}

/** A warning that has turned into something graver stays open beside it. */
function keepOutgrownOpen({ standing }: SanMemory, troubles: readonly Trouble[]): Concerning[] {
  const current = new Map(troubles.map((trouble) => [trouble.key, trouble]));
  return Object.keys(standing).flatMap((key) => {
    const worse = current.get(key.replace(/\/paths$/, '/cut-off').replace(/\/(meta)?data$/, '/stopped'));
    if (worse && !current.has(key)) return { ...worsened(key, worse), about: [] };
    return [];
  });
}

export const sanSystem: System<SanMemory> = {
  system: 'san',
  title: 'SAN',
  kinds: { bad: 'san-trouble', ok: 'san-ok' },
  initialMemory: { multipath: {}, iscsi: {}, lvm: {}, had: {}, storages: {}, levels: {}, standing: {}, forgetful: [] },
  queries,
  readsEndpoint,
  record,
  assess,
};
