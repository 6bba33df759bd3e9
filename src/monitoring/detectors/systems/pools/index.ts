import { unhurried } from '../../../../core/system-paces.ts';
import type { SystemAdvice } from '../../../../core/systems.ts';
import { count } from '../../../../core/text/format.ts';
import { DAY } from '../../../../core/time-units.ts';
import { someOf } from '../../guest-names.ts';
import { lastGood, nodeEndpoint, unread } from '../readings.ts';
import type { Ask, Judged, Scene, System } from '../system.ts';
import { type Pool, type PoolsMemory, see, wants } from './memory.ts';
import { progressOf } from './status.ts';
import { keyOf, type PlacedPool, troublesOf, wordOf } from './trouble.ts';

/** ZFS pools, from what monitoring asks Proxmox anyway. Only the bays need SSH. */

/** Days: Debian scrubs on the second Sunday of each month, so at most 35 apart, and a scrub may take some. */
const OVERDUE = 45;

const isBad = (pool: PlacedPool) => wordOf(pool) !== 'ONLINE';
const named = ({ name, node }: PlacedPool) => `${name} on ${node}`;

function asks(memory: PoolsMemory, { world: { nodes, limits } }: Scene): Ask[] {
  const withAgent = new Set(limits.withAgent);
  return Object.entries(memory.nodes).flatMap(([node, { good }]) => {
    if (!good?.facts.length || !nodes[node]?.online) return [];
    const bad = good.facts.filter((pool) => isBad({ ...pool, node, at: good.at }));
    const every = bad.length > 0 ? unhurried(limits.pace) : limits.pace.slow;
    return [
      ...(withAgent.has(node) ? [nodeEndpoint(node, 'disks')] : []),
      ...(withAgent.has(node) && !memory.unlabelled[node] ? [] : [`/nodes/${node}/disks/list?skipsmart=1`]),
      ...bad.map(({ name }) => `/nodes/${node}/disks/zfs/${encodeURIComponent(name)}`),
    ].map((endpoint) => ({ endpoint, every }));
  });
}

function judge(memory: PoolsMemory, scene: Scene): Judged | undefined {
  const all = lastGood(memory.nodes, scene).flatMap(({ node, at, facts }) => facts.map((it) => ({ ...it, node, at })));
  if (all.length === 0) return undefined;
  const bad = all.filter(isBad);
  const well = all.filter((pool) => !isBad(pool));
  const silent = all.filter(({ isUnread }) => isUnread).map(named);
  const unknown = [
    ...unread('Pools', memory.nodes, scene),
    ...(silent.length > 0 ? [`Disks and scrub of ${someOf(silent, 3)}: no answer that could be read`] : []),
  ];
  const words = new Set(bad.map(wordOf));
  const calm = unknown.length > 0 ? 'partly unknown' : `OK, ${count(all.length, 'pool')}`;
  return {
    state: bad[0] ? `${bad.length} of ${all.length} ${words.size === 1 ? wordOf(bad[0]) : 'NOT OK'}` : calm,
    seenAt: Math.min(...all.map(({ at }) => at)),
    troubles: bad.flatMap((pool) => troublesOf(pool, memory.labels, scene.at)),
    isWell: (key) => well.some((pool) => keyOf(pool) === key),
    unknown,
    lines: [...bad, ...well].flatMap(scrubLines).slice(0, 6),
    table: {
      columns: ['Pool', 'State', 'Last scrub'],
      rows: [...bad, ...well].map((pool) => [`${pool.node} ${pool.name}`, wordOf(pool), lastScrub(pool, scene.at)]),
    },
    advice: unscrubbed(all, scene.at),
    recovery: [
      `ZFS pools: ${someOf(all.map(named), 8)}.`,
      'After an outage: check zpool status -x on each node. Replace one disk at a time, found by its serial number.',
    ],
  };
}

const isNeverScrubbed = ({ status }: Pool) => status !== undefined && /^(none requested)?$/.test(status.scan);
const isPaused = ({ status }: Pool) => status?.scan.startsWith('scrub paused') === true;
const isClean = ({ status }: Pool) => status?.scrub?.errors === 0 && /^0B?$/.test(status.scrub.repaired);

function lastScrub(pool: Pool, now: number): string {
  const scrub = pool.status?.scrub;
  if (isNeverScrubbed(pool) && !scrub) return 'never';
  if (!scrub) return /^scrub (paused|canceled)/.exec(pool.status?.scan ?? '')?.[1] ?? 'unknown';
  const days = Math.floor((now - scrub.at) / DAY);
  return `${days < 1 ? '<1' : days} d ago, ${isClean(pool) ? 'OK' : 'ERRORS'}`;
}

function scrubLines(pool: PlacedPool): string[] {
  const { scan = '', scrub } = pool.status ?? {};
  const running = !isBad(pool) && progressOf(scan);
  if (running) return [`Pool ${named(pool)}. ${running}`];
  if (isPaused(pool)) return [`The scrub of ${named(pool)} is paused.`];
  if (!scrub || isClean(pool)) return [];
  return [`The last scrub of ${named(pool)} repaired ${scrub.repaired}, and left ${count(scrub.errors, 'error')}.`];
}

function unscrubbed(pools: readonly PlacedPool[], now: number): SystemAdvice[] {
  const isOverdue = ({ status }: Pool) => now - (status?.scrub?.at ?? status?.unscrubbedSince ?? now) > OVERDUE * DAY;
  return pools
    .filter(({ health, status }) => health === 'ONLINE' && !progressOf(status?.scan ?? ''))
    .filter((pool) => isNeverScrubbed(pool) || isOverdue(pool))
    .map((pool) => ({
      key: `storage/zfs/${pool.node}/${pool.name}/scrub`,
      says: `ZFS pool ${named(pool)} had no scrub in the last ${OVERDUE} days: damaged data would go unnoticed.`,
      next: `run zpool scrub ${pool.name} on ${pool.node}${isPaused(pool) ? ', which goes on with the paused one' : ''}.`,
    }));
}

export const poolsSystem: System<PoolsMemory> = {
  system: 'storage',
  title: 'ZFS',
  kinds: { bad: 'zfs-degraded', ok: 'zfs-ok' },
  blank: { nodes: {}, labels: {}, unlabelled: {} },
  asks,
  wants,
  see,
  judge,
};
