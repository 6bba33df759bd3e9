import type { ReadContext } from '../../../src/core/command.ts';
import type { StorageUse } from '../../../src/core/guest-settings.ts';
import { count } from '../../../src/core/text/format.ts';
import { attempt } from '../../parts/guests.ts';
import { backupsOf } from './backups.ts';
import { disksOf } from './disks.ts';
import { type Holder, type Look, type Place, sum } from './holder.ts';

/** Who holds the space of a storage, the largest first, and what of it could go. */
export async function holdersOf({ node, storage }: Place, context: ReadContext): Promise<readonly Holder[]> {
  const { clock, reader } = context;
  const [volumes, guests, jobs] = await Promise.all([
    reader.contents(node, storage.id),
    reader.guests(),
    reader.replicationJobs(),
  ]);
  const now = clock.now() / 1000;
  const files = volumes.filter(({ content }) => content !== 'backup' && !isDisk(content));
  let use: Promise<StorageUse> | undefined;
  const look: Look = { node, storage, guests, jobs, context, use: () => (use ??= useOf({ node, storage }, context)) };
  const disks = Map.groupBy(
    volumes.filter(({ content }) => isDisk(content)),
    ({ vmid }) => vmid,
  );
  const backups = Map.groupBy(
    volumes.filter(({ content }) => content === 'backup'),
    ({ vmid }) => vmid,
  );
  const found = await Promise.all([
    ...[...disks].map(([vmid, own]) => disksOf(vmid, own, look)),
    ...[...backups].map(([vmid, own]) => backupsOf(vmid, own, now, look)),
  ]);
  const rest = files.length > 0 ? [{ what: count(files.length, 'template or image'), bytes: sum(files) }] : [];
  return [...found.flat(), ...rest].filter(({ bytes }) => bytes > 0).toSorted((a, b) => b.bytes - a.bytes);
}

const isDisk = (content: string): boolean => content === 'rootdir' || content === 'images';

async function useOf({ node, storage }: Place, { reader }: ReadContext): Promise<StorageUse> {
  const read = await attempt(() => reader.storageUse(node, storage));
  return 'value' in read ? read.value : { users: new Map(), unknown: read.failed };
}
