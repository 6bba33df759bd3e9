import { z } from 'zod';
import { maybe } from '../../../../core/pve/answers/fields.ts';
import { HOUR } from '../../../../core/time-units.ts';
import { name, rows, text } from '../../read.ts';
import { disksIn, isBesidePool, isOut, nameOf, type PoolDisk, unwellOf, widthOf } from '../pools/disks.ts';
import { isUnexplained, isUsable } from '../pools/findings.ts';
import { kernelPools } from '../pools/kernel.ts';
import { errorsIn } from '../pools/status.ts';
import { askAbout, isNumbered, type Kept, type MailedDisk, poolOf, split, type Untold } from './memory.ts';
import { damage, lostSightOf, posted } from './news.ts';

/** Reads the list of a node's pools, and the tree of each pool. */

/** For this long a mail about a disk counts more than polls that find nothing. */
const MAIL_HOLDS = HOUR;

const isRecentlyMailed = ({ mailedAt }: MailedDisk, at: number): boolean =>
  mailedAt !== undefined && at - mailedAt < MAIL_HOLDS;

const poolRow = z.object({ name, health: name });

export function listed(memory: Kept, node: string, data: unknown, at: number): Untold[] {
  const pools = rows(poolRow, data);
  const isWhole = Array.isArray(data) && data.length === pools.length;
  const before = memory.pools[node] ?? [];
  const names = pools.map((pool) => pool.name);
  if (isWhole) memory.pools[node] = names;
  else memory.pools[node] = [...new Set([...before, ...names])];
  for (const pool of names) askAbout(memory, `${node}/${pool}`);
  const news = pools.flatMap((pool) => healthIs(memory, `${node}/${pool.name}`, pool.health, at));
  if (!isWhole) return news;
  for (const pool of before) if (!names.includes(pool)) delete memory.roles[`${node}/${pool}`];
  return [...news, ...endUnlistedPools(memory, node, pools, at)];
}

/** Nothing else would end the alerts of a pool that is gone. */
function endUnlistedPools(
  memory: Kept,
  node: string,
  pools: readonly z.output<typeof poolRow>[],
  at: number,
): Untold[] {
  return Object.keys({ ...memory.unwell, ...memory.damaged }).flatMap((key) => {
    const { node: poolNode, name: poolName } = split(key);
    const isMailed = memory.unwell[key]?.disks.some((disk) => isRecentlyMailed(disk, at));
    if (poolNode !== node || isMailed || pools.some((pool) => pool.name === poolName)) return [];
    if (!isNumbered(poolName)) return lostSightOf(memory, key, 'which was destroyed, exported or not imported');
    const areOnline = pools.every(({ health }) => health === 'ONLINE');
    if (!areOnline) return [];
    return lostSightOf(memory, key, 'where no pool is degraded');
  });
}

/** The kernel is asked more often than Proxmox, and answers while `zpool` hangs. */
export function shownByKernel(memory: Kept, node: string, data: unknown, at: number): Untold[] {
  return (kernelPools.safeParse(data).data?.pools ?? []).flatMap(({ name: pool, health }) => {
    const key = `${node}/${pool}`;
    if (health === (memory.unwell[key]?.health ?? 'ONLINE')) return [];
    // The kernel has further words for a pool that is being imported or exported.
    if (isUsable(health) || health === 'SUSPENDED') askAbout(memory, key);
    if (health !== 'SUSPENDED') return [];
    return healthIs(memory, key, health, at);
  });
}

/** The health is one word for the whole pool, which says nothing about its cache, its spares or its counters. */
export function healthIs(memory: Kept, key: string, health: string, at: number): Untold[] {
  const tracked = memory.unwell[key];
  if (tracked && health !== 'ONLINE') delete tracked.onlineAt;
  if (health === (tracked?.health ?? 'ONLINE')) return [];
  const pool = poolOf(memory, key);
  if (health === 'ONLINE') {
    if (pool.width === undefined) return takenAsOnline(memory, key, at);
    pool.onlineAt ??= at;
    return [];
  }
  const wasOnline = pool.health === 'ONLINE';
  pool.health = health;
  pool.disks = pool.disks.map(({ mailedAt: _, ...disk }) => disk);
  // A mail has named the disk already.
  if (wasOnline && health === 'DEGRADED' && !isUnexplained({ ...split(key), ...pool })) return [];
  return [...posted(memory, key, at), ...damage(memory, key, undefined, at)];
}

/** Where the tree cannot be read, the list's ONLINE counts for the disks that the pool's health depends on. */
export function takenAsOnline(memory: Kept, key: string, at: number): Untold[] {
  const pool = poolOf(memory, key);
  const wasUsable = isUsable(pool.health);
  pool.disks = pool.disks.filter((disk) => isBesidePool(disk) || (wasUsable && !isOut(disk)));
  pool.health = 'ONLINE';
  delete pool.onlineAt;
  return posted(memory, key, at);
}

const poolDetail = z.object({
  state: maybe(name),
  errors: text.catch(''),
  scan: text.catch(''),
  children: z.unknown().optional(),
});

/** `isMailed` means that ZED sent this status, so it is newer than what ZED said before. */
export function detailed(memory: Kept, key: string, data: unknown, at: number, isMailed = false): Untold[] {
  const parsed = poolDetail.safeParse(data).data;
  if (!parsed) return [];
  const { state, errors, scan, children } = parsed;
  const disks = disksIn(children, scan);
  if (disks.length === 0) {
    const news = state ? healthIs(memory, key, state, at) : [];
    return [...news, ...damage(memory, key, errorsIn(errors), at)];
  }
  const pool = poolOf(memory, key);
  const health = state ?? (pool.onlineAt === undefined ? pool.health : 'ONLINE');
  const unhealthy = unwellOf(disks, pool.disks);
  // No poll will ever confirm the mail of a host that is no node.
  const mailedAt = isMailed && !(split(key).node in memory.pools) ? at : undefined;
  memory.roles[key] = rolesOf(disks);
  const isUnconfirmed = (disk: MailedDisk) =>
    isRecentlyMailed(disk, at) && !unhealthy.some((polled) => nameOf(polled) === nameOf(disk));
  const unconfirmed = isMailed || health !== 'ONLINE' ? [] : pool.disks.filter(isUnconfirmed);
  const width = widthOf(disks);
  const hasShrunk = width < (pool.width ?? 0);
  const current = [...unhealthy.map((disk) => ({ ...disk, mailedAt })), ...unconfirmed];
  memory.unwell[key] = { health, scan: scan.slice(0, 300), disks: current, width, told: pool.told };
  const damageNews = damage(memory, key, errorsIn(errors), at);
  return [...posted(memory, key, at, hasShrunk), ...damageNews];
}

/** A disk with several partitions counts for the gravest of their roles. */
function rolesOf(disks: readonly PoolDisk[]): Kept['roles'][string] {
  const holdData = new Set(disks.filter(({ role }) => role === 'data').map(nameOf));
  const others = disks.filter((disk) => !holdData.has(nameOf(disk))).toReversed();
  return Object.fromEntries(others.flatMap((disk) => (disk.role ? [[nameOf(disk), disk.role]] : [])));
}
