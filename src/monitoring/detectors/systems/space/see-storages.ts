import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { maybe, num } from '../../../../core/pve/answers/fields.ts';
import { StorageConfigRow } from '../../../../core/pve/answers/storage.ts';
import { name, rows } from '../../read.ts';
import { listsAll, nodeRows, onlineNodes, type StorageRow, storageGroups, storageRows } from '../../resources.ts';
import type { Scene } from '../system.ts';
import { measured } from './gauge.ts';
import type { Level } from './history.ts';
import type { SpaceMemory } from './memory.ts';
import { diskRule, storageRule } from './rules.ts';

/** Records storages, datastores, ZFS pools and the root disks of nodes from the answers of Proxmox. */

/** Proxmox says 0 where it does not know. */
export function levelOf(at: number, used: number | undefined, total: number | undefined): Level | undefined {
  if (!used || !total || used < 0 || total < 0) return undefined;
  return { at, used: Math.min(used, total), total };
}

const isOnBackupServer = (id: string): boolean => id.startsWith('pbs:');

export function seeStorages(memory: SpaceMemory, { data, endpoint }: Observation, context: Scene): void {
  const listed = storageGroups(storageRows(data));
  const online = onlineNodes(data);
  for (const [id, group] of listed) {
    const row = group.find(({ status, maxdisk = 0 }) => status === 'available' && maxdisk > 0);
    if (row) recordStorage(memory, id, row, context);
    const gauge = memory.storages[id];
    if (!gauge) continue;
    delete gauge.isMissed;
    gauge.isAway = group.some(({ node, status }) => status !== 'available' && online[node] !== false) || undefined;
  }
  if (!listsAll(endpoint, 'storage')) return;
  const hasServers = context.world.limits.systems.hasPbs !== false;
  forgetUnlisted(memory, (id) => listed.has(id) || (isOnBackupServer(id) && hasServers));
}

function recordStorage(memory: SpaceMemory, id: string, row: StorageRow, { at, world }: Scene): void {
  const { storage, node, shared, plugintype = '', content, disk, maxdisk } = row;
  // A storage that says it is available may really be empty.
  if (disk === undefined || disk < 0 || !maxdisk) return;
  const rule = storageRule(world, content.includes('backup'));
  const gauge = measured(memory.storages[id], { at, used: disk, total: maxdisk }, rule);
  memory.storages[id] = Object.assign(gauge, { storage, node: shared ? undefined : node, type: plugintype, content });
}

/** One list without it is not enough: a node whose pvestatd restarts leaves rows out. */
function forgetUnlisted({ storages }: SpaceMemory, isListed: (id: string) => boolean): void {
  for (const [id, storage] of Object.entries(storages)) {
    if (isListed(id)) continue;
    if (storage.isMissed) delete storages[id];
    else storage.isMissed = true;
  }
}

const datastore = z.object({ store: name, used: maybe(num), total: maybe(num), error: maybe(name) });

export function seeDatastores(memory: SpaceMemory, { data, via }: Observation, context: Scene): void {
  const listed = new Map(rows(datastore, data).map((row) => [`${via}/${row.store}`, row]));
  for (const [id, { used, total = 0, error }] of listed) {
    const row = { type: 'storage', storage: id, node: via, status: 'available', shared: true } as const;
    if (!error && total > 0)
      recordStorage(memory, id, { ...row, content: 'backup', disk: used, maxdisk: total }, context);
    delete memory.storages[id]?.isMissed;
  }
  forgetUnlisted(memory, (id) => listed.has(id) || !id.startsWith(`${via}/`));
}

export function seeRoots(memory: SpaceMemory, { data, endpoint }: Observation, { at, world }: Scene): void {
  const listed = nodeRows(data);
  const rule = diskRule(world);
  for (const { node, status, disk, maxdisk } of listed) {
    if (status !== 'online') continue;
    const level = levelOf(at, disk, maxdisk);
    if (level) memory.roots[node] = measured(memory.roots[node], level, rule);
  }
  if (listed.length === 0 || !listsAll(endpoint, 'node')) return;
  const members = new Set(listed.map(({ node }) => node));
  for (const byNode of [memory.roots, memory.pools, memory.holders, memory.volumes])
    for (const node of Object.keys(byNode)) if (!members.has(node)) delete byNode[node];
}

const pool = z.object({ name: name.regex(/^[A-Za-z][\w.: -]*$/), size: maybe(num), alloc: maybe(num) });

/** A pool that is faulted is listed without numbers, and keeps those that it had. */
export function seePools(memory: SpaceMemory, node: string, data: readonly unknown[], { at, world }: Scene): void {
  const before = new Map(Object.entries(memory.pools[node] ?? {}));
  const listed = rows(pool, data);
  const gauges = new Map(listed.length < data.length ? before : []);
  for (const { name: poolName, alloc, size } of listed) {
    const level = levelOf(at, alloc, size);
    const gauge = level ? measured(before.get(poolName), level, storageRule(world, false)) : before.get(poolName);
    if (gauge) gauges.set(poolName, gauge);
  }
  memory.pools[node] = Object.fromEntries(gauges);
}

export function seeDefinitions(memory: SpaceMemory, data: unknown): void {
  memory.poolOf = {};
  for (const { storage, type, pool: dataset } of rows(StorageConfigRow, data))
    if (type === 'zfspool' && dataset) memory.poolOf[storage] = dataset.replace(/\/.*/s, '');
}
