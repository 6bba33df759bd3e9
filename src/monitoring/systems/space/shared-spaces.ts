import { severityRank } from '../../../core/alerts/severity.ts';
import { hasTrait } from '../../../core/pve/storage-types.ts';
import { type FillLevel, fillFraction, freeBytesOf } from './forecast.ts';
import type { SpaceGauge } from './gauge.ts';
import { poolSpaceKey, rootSpaceKey, type SpaceMemory, type StorageGauge, storageSpaceKey } from './memory.ts';

/** Works out which storages, pools and root disks share their space, and so share one card. */

export type SpaceMember = { readonly key: string; readonly name: string; readonly node?: string | undefined } & (
  | { readonly is: 'storage'; readonly gauge: StorageGauge }
  | { readonly is: 'pool' | 'root'; readonly gauge: SpaceGauge }
);

/** The members that draw on the same free space. */
export type SharedSpace = readonly SpaceMember[];

export function listSpaceMembers({ storages, pools, roots }: SpaceMemory): SpaceMember[] {
  const members: SpaceMember[] = [];
  for (const [id, gauge] of Object.entries(storages))
    members.push({ is: 'storage', key: storageSpaceKey(id), name: gauge.storage, node: gauge.node, gauge });
  for (const [node, all] of Object.entries(pools))
    for (const [name, gauge] of Object.entries(all))
      members.push({ is: 'pool', key: poolSpaceKey(node, name), name, node, gauge });
  for (const [node, gauge] of Object.entries(roots))
    members.push({ is: 'root', key: rootSpaceKey(node), name: node, node, gauge });
  return members;
}

export const isZfsStorage = (member: SpaceMember): boolean =>
  member.is === 'storage' && member.gauge.type === 'zfspool';

/** Proxmox measures each at another moment, so their numbers differ a little. */
export const freeSpaceLeeway = (level: FillLevel): number =>
  Math.max(freeBytesOf(level) / 20, Math.min(2 ** 28, level.total / 100));

/** Whatever lies on one ZFS pool without a quota of its own has the same free space. */
export const haveSameFreeSpace = (a: FillLevel, b: FillLevel): boolean =>
  Math.abs(freeBytesOf(a) - freeBytesOf(b)) <= freeSpaceLeeway(b);

/** What the installer of Proxmox calls them. */
const INSTALLER_NAMES = { pool: 'rpool', zfs: 'local-zfs', folder: 'local' };

export function groupBySharedSpace(members: readonly SpaceMember[], poolOf: SpaceMemory['poolOf']): SharedSpace[] {
  const pools = members.filter(({ is }) => is === 'pool');
  const poolNamed = (poolName: string | undefined) => pools.find(({ name }) => name === poolName);
  const poolUnder = ({ name }: SpaceMember): SpaceMember | undefined => {
    if (Object.hasOwn(poolOf, name)) return poolNamed(poolOf[name]);
    if (pools.length === 1) return pools[0];
    return poolNamed(name === INSTALLER_NAMES.zfs ? INSTALLER_NAMES.pool : name);
  };
  const root = members.find(({ is }) => is === 'root');
  const rpool = poolNamed(INSTALLER_NAMES.pool);
  const isRootOnZfs =
    root &&
    rpool &&
    members.some(
      (member) => isZfsStorage(member) && poolUnder(member) === rpool && haveSameFreeSpace(root.gauge, member.gauge),
    );
  const baseOf = (member: SpaceMember): SpaceMember => {
    if (isZfsStorage(member)) return poolUnder(member) ?? member;
    if (!root || (member !== root && !liesOnRoot(member, root.gauge))) return member;
    return isRootOnZfs ? rpool : root;
  };
  return [...Map.groupBy(members, baseOf).values()];
}

/** On ZFS the folder of `local` is a data set of its own, and so has another size than the root disk. */
function liesOnRoot(member: SpaceMember, root: SpaceGauge): boolean {
  if (member.is !== 'storage' || !hasTrait(member.gauge.type, 'local-folder')) return false;
  const signs = [
    member.name === INSTALLER_NAMES.folder,
    haveSameFreeSpace(member.gauge, root),
    Math.abs(member.gauge.total - root.total) <= root.total / 1000,
  ];
  return signs.filter(Boolean).length >= 2;
}

const alarmWeight = ({ alarm }: SpaceGauge): number => (alarm ? 1 + severityRank(alarm.severity) : 0);

/** Among equals it goes by the numbers on the card, which do not change with every poll. */
export const fullestFirst = (a: { readonly gauge: SpaceGauge }, b: { readonly gauge: SpaceGauge }): number =>
  alarmWeight(b.gauge) - alarmWeight(a.gauge) ||
  fillFraction(b.gauge.alarm?.said ?? b.gauge) - fillFraction(a.gauge.alarm?.said ?? a.gauge);
