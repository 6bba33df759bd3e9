import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { StorageUse } from '../../../src/core/cluster/guest-settings.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { type JudgedKeptDisks, judgeKeptDisks } from '../../../src/core/old-disks/read.ts';
import { mayBeDisk } from '../../../src/core/pve/content-types.ts';
import { readSetAside } from '../../../src/core/store/set-aside.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { backupUsage } from './backups.ts';
import { diskUsage } from './disks.ts';
import { readRestores } from './restores.ts';
import { type NodeRestores, type NodeStorage, type StorageScan, totalVolumeSize, type UsageRow } from './row.ts';

/** Lists what uses the space of a storage, the largest first, and what of it could be deleted. */
export async function readUsageRows(
  { node, storage }: NodeStorage,
  context: ReadContext,
): Promise<readonly UsageRow[]> {
  const { clock, reader } = context;
  const [volumes, guests, jobs] = await Promise.all([
    reader.contents(node, storage.id),
    reader.guests(),
    reader.replicationJobs(),
  ]);
  const now = toSeconds(clock.now());
  const files = volumes.filter((volume) => volume.content !== 'backup' && !mayBeDisk(volume));
  let kept: Promise<readonly JudgedKeptDisks[]> | undefined;
  let use: Promise<StorageUse> | undefined;
  let restores: Promise<readonly NodeRestores[]> | undefined;
  const scan: StorageScan = {
    node,
    storage,
    guests,
    jobs,
    context,
    readKept: () => (kept ??= readKeptDisks({ node, storage }, context)),
    readRestores: () => (restores ??= readRestores(guests, reader)),
    readUse: () => (use ??= readStorageUse({ node, storage }, context)),
  };
  const disks = Map.groupBy(volumes.filter(mayBeDisk), ({ vmid }) => vmid);
  const backups = Map.groupBy(
    volumes.filter(({ content }) => content === 'backup'),
    ({ vmid }) => vmid,
  );
  const found = await Promise.all([
    ...[...disks].map(([vmid, own]) => diskUsage(vmid, own, scan)),
    ...[...backups].map(([vmid, own]) => backupUsage(vmid, own, now, scan)),
  ]);
  const holders = found.flat();
  if (files.length > 0)
    holders.push({ what: countOf(files.length, 'template or image'), bytes: totalVolumeSize(files) });
  return holders.filter(({ bytes }) => bytes > 0).toSorted((a, b) => b.bytes - a.bytes);
}

async function readStorageUse({ node, storage }: NodeStorage, { reader }: ReadContext): Promise<StorageUse> {
  const read = await attempt(() => reader.storageUse(node, storage));
  if ('failed' in read) return { users: new Map(), unknown: read.failed };
  return read.value;
}

async function readKeptDisks({ node, storage }: NodeStorage, context: ReadContext) {
  const records = await readSetAside(context.kept, context.reader.name);
  return judgeKeptDisks(
    records.filter((record) => record.node === node || storage.shared),
    context,
  );
}
