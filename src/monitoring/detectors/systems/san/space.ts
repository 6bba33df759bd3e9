import { count, size } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { lastGood } from '../readings.ts';
import type { Scene, Trouble } from '../system.ts';
import type { Lvm, SanMemory } from './memory.ts';
import { REBOOT } from './paths.ts';

/** Volume groups and thin pools before they fill. What the alert about full storages covers is only shown here. */

/** Percent; LVM's own monitor warns from 80 on, too. */
const FROM = { warning: 80, critical: 95 } as const;

type Seen<T> = T & { readonly node: string; readonly at: number; readonly isStorage: boolean };
export type ThinPool = Seen<Lvm['thin'][number]>;
export type Group = Seen<Lvm['groups'][number]> & { readonly nodes: string[]; readonly partial: string[] };

export function spaceOf(memory: SanMemory, scene: Scene): { groups: Group[]; pools: ThinPool[] } {
  const answers = lastGood(memory.lvm, scene);
  // The list of storages does not name their groups or pools, but has their sizes to the byte.
  const seen = <T extends { size: number }>(thin: boolean, pick: (facts: Lvm) => T[]): Seen<T>[] =>
    answers.flatMap(({ node, at, facts }) =>
      pick(facts).map((one) => {
        const isStorage = (memory.storages[node] ?? []).some((it) => it.thin === thin && it.size === one.size);
        return { ...one, node, at, isStorage };
      }),
    );
  const views = seen(false, (facts) => facts.groups);
  const groups = [...Map.groupBy(views, ({ uuid }) => uuid).values()].map((same) => ({
    ...same.reduce((a, b) => (b.at > a.at ? b : a)),
    isStorage: same.some(({ isStorage }) => isStorage),
    nodes: same.map(({ node }) => node),
    partial: same.filter(({ missing }) => missing > 0).map(({ node }) => node),
  }));
  return {
    // The installer gives nearly all of a node's own group away: that one is full by design.
    groups: groups.filter(
      (one) =>
        one.nodes.length > 1 || one.isStorage || one.partial.length > 0 || memory.standing[`${groupKey(one)}/disks`],
    ),
    pools: seen(true, (facts) => facts.thin),
  };
}

export const usedOf = ({ size: total, free }: Group): number => (total > 0 ? 100 - (100 * free) / total : 0);

export const poolKey = ({ node, group, name }: ThinPool): string => `san/${node}/thin/${group}/${name}`;
export const poolName = ({ node, group, name }: ThinPool): string => `${group}/${name} on ${node}`;

/** One that is not active, or has failed, has no figures. */
export const isActive = ({ data }: ThinPool): boolean => data !== undefined;

type LevelOf = (key: string, used: number) => keyof typeof FROM | undefined;

export function spaceTroubles(space: ReturnType<typeof spaceOf>, memory: SanMemory, { world }: Scene): Trouble[] {
  const before = memory.levels;
  memory.levels = {};
  const levelOf: LevelOf = (key, used) => {
    const level = (['critical', 'warning'] as const).find((one) => {
      const wasReached = before[key] === one || before[key] === 'critical';
      return used >= FROM[one] - (wasReached ? 100 * world.limits.hysteresis : 0);
    });
    if (level) memory.levels[key] = level;
    return level;
  };
  return [
    ...space.groups.flatMap((group) => [...incomplete(group), ...groupFilling(group, levelOf)]),
    ...space.pools.flatMap((pool) => [
      ...stopped(pool),
      ...poolFilling(pool, 'data', levelOf),
      ...poolFilling(pool, 'metadata', levelOf),
    ]),
  ];
}

/** Each node has a group called pve. */
export const groupKey = ({ name, uuid }: Group): string => `san/group/${name}-${uuid.slice(0, 6)}`;

function incomplete(group: Group): Trouble[] {
  const { name, partial, at } = group;
  if (partial.length === 0) return [];
  return [
    {
      key: `${groupKey(group)}/disks`,
      severity: 'error',
      nature: 'data',
      title: `Volume group INCOMPLETE: ${name} on ${someOf(partial, 3)}`,
      means: [
        `A disk of it is missing on ${count(partial.length, 'node')}. What lies only on that disk cannot be used.`,
      ],
      next: 'find the missing disk and bring it back. Do not remove it from the group.',
      commands: ['pvs'],
      nodes: partial,
      parts: partial,
      seenAt: at,
      after: REBOOT / 2,
      subject: `Volume group ${name}`,
      over: `Volume group ${name} misses no disk any more`,
    },
  ];
}

function groupFilling(group: Group, levelOf: LevelOf): Trouble[] {
  const { name, nodes, free, at, isStorage } = group;
  const key = `${groupKey(group)}/space`;
  if (!(isStorage || nodes.length > 1) || !levelOf(key, usedOf(group))) return [];
  return [
    {
      key,
      severity: 'warning',
      title: `Volume group nearly FULL: ${name}${nodes.length === 1 ? ` on ${nodes[0]!}` : ''}`,
      means: [`${size(free)} of ${size(group.size)} are free. Guests keep running; new or larger disks may not fit.`],
      next: 'remove unused disks, or add a volume to the group.',
      nodes,
      seenAt: at,
      after: isStorage ? 'shown' : 0,
      subject: `Volume group ${name}`,
      over: `Volume group ${name} is no longer nearly full`,
    },
  ];
}

/** By the ninth letter of `lv_attr` (lvs(8)). */
const STOPPED: Readonly<Record<string, string>> = {
  D: 'It has no space left for data.',
  M: 'Its metadata is read-only.',
  F: 'It has failed.',
};

function stopped(one: ThinPool): Trouble[] {
  const { node, health, at } = one;
  if (!Object.hasOwn(STOPPED, health)) return [];
  const pool = poolName(one);
  return [
    {
      key: `${poolKey(one)}/stopped`,
      severity: 'critical',
      nature: 'data',
      title: `Thin pool STOPPED: ${pool}`,
      means: [`${STOPPED[health] ?? 'It has stopped.'} Guests on it cannot write new data.`],
      next: health === 'D' ? 'make it larger with lvextend.' : 'stop its guests, then repair it as man lvmthin says.',
      commands: ['lvs -a'],
      nodes: [node],
      seenAt: at,
      after: 0,
      subject: `Thin pool ${pool}`,
      over: `Thin pool ${pool} is no longer stopped`,
    },
  ];
}

function poolFilling(one: ThinPool, part: 'data' | 'metadata', levelOf: LevelOf): Trouble[] {
  const { node, at, health, isStorage, [part]: used = 0 } = one;
  const key = `${poolKey(one)}/${part}`;
  const severity = levelOf(key, used);
  if (!severity) return [];
  const pool = poolName(one);
  const isData = part === 'data';
  return [
    {
      key,
      severity,
      title: `Thin pool ${part} nearly FULL: ${pool}`,
      means: [
        `${Math.floor(used)} % used. At 100 % its guests cannot write${isData ? '' : ', even if Proxmox shows free space'}.`,
      ],
      next: `delete old snapshots, or make it larger with lvextend${isData ? '' : ' --poolmetadatasize'}.`,
      nodes: [node],
      seenAt: at,
      after: (isData && isStorage) || Object.hasOwn(STOPPED, health) ? 'shown' : 0,
      subject: `Thin pool ${pool}`,
      over: `Thin pool ${pool}: its ${part} is no longer nearly full`,
      facts: { percent: used },
    },
  ];
}
