import { weight } from '../../../../core/severity.ts';
import type { Gauge } from './gauge.ts';
import { fillOf, freeOf, type Level } from './history.ts';
import { poolKey, rootKey, type SpaceMemory, type StorageGauge, storageKey } from './memory.ts';

/** Works out which storages, pools and root disks share their space, and so share one card. */

export type Member = { readonly key: string; readonly name: string; readonly node?: string | undefined } & (
  | { readonly is: 'storage'; readonly gauge: StorageGauge }
  | { readonly is: 'pool' | 'root'; readonly gauge: Gauge }
);

/** The members that draw on the same free space. */
export type Place = readonly Member[];

export function membersOf({ storages, pools, roots }: SpaceMemory): Member[] {
  return [
    ...Object.entries(storages).map(
      ([id, gauge]): Member => ({ is: 'storage', key: storageKey(id), name: gauge.storage, node: gauge.node, gauge }),
    ),
    ...Object.entries(pools).flatMap(([node, all]) =>
      Object.entries(all).map(([name, gauge]): Member => ({ is: 'pool', key: poolKey(node, name), name, node, gauge })),
    ),
    ...Object.entries(roots).map(
      ([node, gauge]): Member => ({ is: 'root', key: rootKey(node), name: node, node, gauge }),
    ),
  ];
}

export const isZfs = (member: Member): boolean => member.is === 'storage' && member.gauge.type === 'zfspool';

/** Proxmox measures each at another moment, so their numbers differ a little. */
export const leewayOf = (level: Level): number => Math.max(freeOf(level) / 20, Math.min(2 ** 28, level.total / 100));

/** Whatever lies on one ZFS pool without a quota of its own has the same free space. */
export const haveSameFree = (a: Level, b: Level): boolean => Math.abs(freeOf(a) - freeOf(b)) <= leewayOf(b);

/** What the installer of Proxmox calls them. */
const INSTALLER_NAMES = { pool: 'rpool', zfs: 'local-zfs', folder: 'local' };

/** Groups the members of one node by the space that they share. */
export function placesOf(members: readonly Member[], poolOf: SpaceMemory['poolOf']): Place[] {
  const pools = members.filter(({ is }) => is === 'pool');
  const poolNamed = (poolName: string | undefined) => pools.find(({ name }) => name === poolName);
  const poolUnder = ({ name }: Member): Member | undefined => {
    if (Object.hasOwn(poolOf, name)) return poolNamed(poolOf[name]);
    if (pools.length === 1) return pools[0];
    return poolNamed(name === INSTALLER_NAMES.zfs ? INSTALLER_NAMES.pool : name);
  };
  const root = members.find(({ is }) => is === 'root');
  const rpool = poolNamed(INSTALLER_NAMES.pool);
  const isRootOnZfs =
    root &&
    rpool &&
    members.some((member) => isZfs(member) && poolUnder(member) === rpool && haveSameFree(root.gauge, member.gauge));
  const baseOf = (member: Member): Member => {
    if (isZfs(member)) return poolUnder(member) ?? member;
    if (!root || (member !== root && !liesOnRoot(member, root.gauge))) return member;
    return isRootOnZfs ? rpool : root;
  };
  return [...Map.groupBy(members, baseOf).values()];
}

/** On ZFS the folder of `local` is a data set of its own, and so has another size than the root disk. */
function liesOnRoot(member: Member, root: Gauge): boolean {
  if (member.is !== 'storage' || !['dir', 'btrfs'].includes(member.gauge.type)) return false;
  const signs = [
    member.name === INSTALLER_NAMES.folder,
    haveSameFree(member.gauge, root),
    Math.abs(member.gauge.total - root.total) <= root.total / 1000,
  ];
  return signs.filter(Boolean).length >= 2;
}

const alarmWeight = ({ alarm }: Gauge): number => (alarm ? 1 + weight(alarm.severity) : 0);

/** Among equals it goes by the numbers on the card, which do not change with every poll. */
export const worstFirst = (a: { readonly gauge: Gauge }, b: { readonly gauge: Gauge }): number =>
  alarmWeight(b.gauge) - alarmWeight(a.gauge) ||
  fillOf(b.gauge.alarm?.said ?? b.gauge) - fillOf(a.gauge.alarm?.said ?? a.gauge);
