import type { News } from '../../../../core/news.ts';
import { NODES_UNREACHABLE } from '../../../../core/systems.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import { type Reading, unread } from '../readings.ts';
import type { Judged, Scene, Trouble } from '../system.ts';
import {
  allBack,
  type Checked,
  isChecked,
  missingOf,
  notBack,
  type Standing,
  storagesAway,
  toBeProven,
} from './all-back.ts';
import { clockTroubles, clockWords, isRight } from './clocks.ts';
import type { HostsMemory } from './memory.ts';
import { FRESH, GRACE, type Reboot } from './reboots.ts';
import { isRefused, isUnitWell, knowsAllUnits, serviceTroubles, unitsOf } from './services.ts';
import { judgeVersions } from './versions.ts';

/** The nodes themselves: their troubles and their report. */

export function judge(memory: HostsMemory, scene: Scene): Judged | undefined {
  const { nodes: members } = scene.world;
  const nodes = Object.keys(members).sort();
  if (nodes.length === 0) return undefined;
  const ended = forgetGone(memory, scene);
  const ofOthers = othersByNode(scene);
  // A corosync link or the health of Ceph is every node's. Its flags are set for the reboot on purpose.
  const ofAll = (ofOthers.get(NO_NODE) ?? []).filter(
    ({ system, key }) => system === 'network' || (system === 'ceph' && !/^ceph\/(flags|external)\b/.test(key)),
  );
  const before = scene.world.systems.find(({ system }) => system === 'nodes')?.troubles;
  const began = new Map(before?.map(({ key, since }) => [key, since]));
  const news: Omit<News, 'cluster'>[] = [];
  const back = new Set<string>();
  const troubles = nodes.flatMap((node) => {
    const others = ofOthers.get(node) ?? [];
    const own = ownTroubles(memory, node, others, began).filter(({ key }) => !isIgnored(key, scene));
    const reboot = memory.reboots[node];
    if (!reboot) return own;
    const standing = [
      ...ofAll,
      ...others,
      ...storagesAway(node, memory.up[node]?.away),
      ...own.map((one) => ({ ...one, system: 'nodes' as const, since: began.get(one.key) ?? one.seenAt })),
    ];
    news.push(...afterReboot(memory, reboot, checkedOf(memory, node, standing, scene), scene));
    if (!memory.reboots[node]) {
      if (reboot.unproven?.some((key) => !isOwnWell(memory, key)))
        ended[`nodes/${node}/reboot`] = `what was missing on ${node}: some of it was removed, or is to stay off`;
      else back.add(`nodes/${node}/reboot`);
      return own;
    }
    const isOnItsCard = ({ key }: Trouble) => reboot.missed?.includes(key) ?? true;
    return [
      ...(reboot.trouble ? [reboot.trouble] : []),
      ...own.map((one): Trouble => (isOnItsCard(one) ? { ...one, after: 'shown' } : one)),
    ];
  });
  const troubled = new Set(troubles.flatMap((one) => one.nodes ?? []));
  const away = nodes.filter((node) => !members[node]!.online);
  const isWell = (node: string) => members[node]!.online && !troubled.has(node);
  const states = [
    [away.length, 'UNREACHABLE'],
    [troubled.size, 'with PROBLEMS'],
    [Object.keys(memory.reboots).length, 'just started'],
  ] as const;
  const [many, how] = states.find(([some]) => some > 0) ?? [];
  return {
    ...judgeVersions(memory, scene),
    state: many ? `${many} of ${nodes.length} ${how ?? 'not OK'}` : `${count(nodes.length, 'node')} online`,
    seenAt: Math.min(scene.at, ...nodes.flatMap((node) => (members[node]!.online && memory.up[node]?.at) || [])),
    troubles: away.length > 0 ? [unreachable(away, scene), ...troubles] : troubles,
    ended,
    isWell: (key) => back.has(key) || isOwnWell(memory, key),
    news,
    unknown: [...(away.length > 0 ? [`${someOf(away, 3)}: unreachable`] : []), ...unknownOf(memory, nodes, scene)],
    table: {
      columns: ['Node', 'Services', 'Clock'],
      rows: [...nodes.filter((node) => !isWell(node)), ...nodes.filter(isWell)].map((node) =>
        members[node]!.online ? rowOf(memory, node) : [node, 'unknown', 'unknown'],
      ),
    },
    recovery: [
      'After a node has started, check in this order: quorum, network, storages, Ceph, guests. A reboot does not end maintenance mode.',
    ],
  };
}

/** Only shown: each node has its own alert. */
const unreachable = (away: readonly string[], { at }: Scene): Trouble => ({
  key: NODES_UNREACHABLE,
  severity: 'error',
  title: `UNREACHABLE: ${someOf(away, 3)}`,
  means: ['Disks, links and tunnels there are missing in other systems too.'],
  next: `check power and network of ${someOf(away, 3)}, unless that is planned.`,
  seenAt: at,
  after: 'shown',
  subject: 'Nodes',
  over: 'All nodes are online',
});

const ownTroubles = (
  memory: HostsMemory,
  node: string,
  others: readonly Standing[],
  began: ReadonlyMap<string, number>,
): Trouble[] => [
  ...serviceTroubles(memory, node, others, Object.keys(memory.up[node]?.away ?? {}), began),
  ...clockTroubles(node, memory.clocks[node]),
];

/** Of the key of a service or a clock. */
function isOwnWell(memory: HostsMemory, key: string): boolean {
  const [system, node = '', what, unit] = key.split('/');
  if (system !== 'nodes') return false;
  const clock = memory.clocks[node]?.good?.facts;
  if (what === 'clock') return clock !== undefined && isRight(clock);
  return unit !== undefined && isUnitWell(memory, node, unit);
}

const NO_NODE = '';

function othersByNode({ world }: Scene): Map<string, Standing[]> {
  const all = world.systems
    .filter(({ system }) => system !== 'nodes')
    .flatMap(({ system, troubles }) =>
      troubles.flatMap((one) => (one.nodes?.length ? one.nodes : [NO_NODE]).map((node) => ({ ...one, system, node }))),
    );
  return Map.groupBy(all, ({ node }) => node);
}

/** Of nodes that left the cluster, lost their SSH access or their chrony. Returns why their troubles are over. */
function forgetGone(memory: HostsMemory, { world: { nodes, systems, limits } }: Scene): Record<string, string> {
  const { up, reboots, units, apiUnits, apiMended = {}, clocks, versions, pins } = memory;
  for (const byNode of [up, reboots, units, apiUnits, apiMended, clocks, versions, pins])
    for (const node in byNode) if (!nodes[node]) delete byNode[node];
  const asked = new Set(limits.withAgent);
  for (const byNode of [units, clocks, pins])
    for (const [node, { good, failed }] of Object.entries<Reading<unknown>>(byNode)) {
      // A replay has answers without any access.
      if (!asked.has(node) && (up[node]?.at ?? 0) - ((failed ?? good)?.at ?? 0) > limits.pace.health)
        delete byNode[node];
      else if (good && isRefused({ failed })) byNode[node] = { failed };
    }
  const ended: Record<string, string> = {};
  for (const { key } of systems.find(({ system }) => system === 'nodes')?.troubles ?? []) {
    const [, node = '', what, unit] = key.split('/');
    if (!nodes[node]) ended[key] = `${node} is no longer a member of the cluster`;
    else if (what === 'clock' && !clocks[node]?.good) ended[key] = `The clock of ${node} is no longer checked`;
    else if (unit && !isUnitWell(memory, node, unit))
      ended[key] = `${unit} on ${node}: the API does not list it as running`;
  }
  return ended;
}

function checkedOf(memory: HostsMemory, node: string, troubles: Standing[], { world }: Scene): Checked {
  const { backAt } = memory.reboots[node]!;
  const hasAgent = memory.units[node] !== undefined && !isRefused(memory.units[node]);
  const stale = (what: string, reading: Reading<unknown> | undefined) =>
    (reading?.good?.at ?? 0) > backAt && !reading?.failed
      ? []
      : [`${what}: ${reading?.failed?.why ?? 'no answer since its start'}`];
  const clock = memory.clocks[node];
  const ofOthers = world.systems.flatMap(({ system, unknown = [] }) =>
    system !== 'nodes' && isChecked(system) ? unknown : [],
  );
  const unknown = [
    ...stale('Services', (hasAgent ? memory.units : memory.apiUnits)[node]),
    ...(hasAgent && (clock?.good || clock?.failed) ? stale('Clock', clock) : []),
    ...(hasAgent ? ofOthers.filter((line) => line.split(/[^\w-]+/).includes(node)) : []),
  ];
  return { node, troubles, unknown, hasAgent, inMaintenance: world.nodes[node]?.state === 'node-maintenance' };
}

function afterReboot(memory: HostsMemory, reboot: Reboot, checked: Checked, scene: Scene): Omit<News, 'cluster'>[] {
  const { node, unknown } = checked;
  const isWanted = !isIgnored(`nodes/${node}/reboot`, scene);
  // Of a node that is away again its own alert tells. An answer that is late gets a little more time.
  const due = reboot.backAt + GRACE + (unknown.length > 0 ? FRESH : 0);
  if (isWanted && (!scene.world.nodes[node]?.online || reboot.seenAt < due)) return [];
  const missing = isWanted ? missingOf(reboot, checked) : [];
  if (missing.length === 0) {
    delete memory.reboots[node];
    return isWanted && !reboot.trouble ? [allBack(reboot, checked, scene.at)] : [];
  }
  reboot.missed = missing.map(({ key }) => key);
  reboot.unproven = [...new Set([...(reboot.unproven ?? []), ...toBeProven(reboot, node, missing)])];
  reboot.trouble = notBack(reboot, checked, missing);
  return [];
}

function unknownOf(memory: HostsMemory, nodes: readonly string[], scene: Scene): string[] {
  const { units, apiUnits, clocks, versions } = memory;
  const asked = new Set(scene.world.limits.withAgent);
  const without = nodes.filter((node) => !asked.has(node) && !units[node]);
  const noChrony = nodes.filter((node) => clocks[node] && !clocks[node].good && !clocks[node].failed);
  const lines = (what: string, readings: Record<string, Reading<unknown>>, which = (_: string) => true) => {
    const failed = nodes.filter((node) => readings[node]?.failed && scene.world.nodes[node]!.online && which(node));
    return unread(what, Object.fromEntries(failed.map((node) => [node, readings[node]!])), scene);
  };
  const isAlike = (node: string) => units[node]?.failed?.why === clocks[node]?.failed?.why;
  return [
    ...(without.length > 0 ? [`Clock, network and most services of ${someOf(without, 3)}: no SSH access`] : []),
    ...lines('Clock and services', units, isAlike),
    ...lines('Services', units, (node) => !isAlike(node)),
    ...lines('Clock', clocks, (node) => !isAlike(node)),
    ...(noChrony.length > 0 ? [`Clock of ${someOf(noChrony, 3)}: chrony is not installed`] : []),
    ...lines('Proxmox services', apiUnits, (node) => !knowsAllUnits(memory, node)),
    ...lines('Versions', versions),
  ];
}

function rowOf(memory: HostsMemory, node: string): string[] {
  const now = <T>(reading?: Reading<T>) => (reading?.failed ? undefined : reading?.good?.facts);
  const [failed, clock] = [now(unitsOf(memory, node)), now(memory.clocks[node])];
  return [
    node,
    !failed ? 'unknown' : failed.length > 0 ? `${failed.length} FAILED` : 'OK',
    clock ? clockWords(clock) : 'unknown',
  ];
}
