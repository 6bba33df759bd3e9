import { createHash } from 'node:crypto';
import { createTarDecoder, type ParsedTarEntry } from 'modern-tar';
import type { BackupArchiveSummary } from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import { MAX_ARCHIVE_BYTES, MAX_FOLDER_ENTRIES } from '../../src/core/nodes.ts';
import type { BackupSource } from '../../src/core/plan.ts';
import { brokenDownloadError } from './backup-archive.ts';

/** Weights are cached by connection: nobody changes a backup, so what is planned twice is read once. */
const caches = new WeakMap<object, Map<string, Promise<BackupArchiveSummary>>>();
const CACHE_SIZE = 100;

export function weighBackupOnce(
  connection: object,
  source: BackupSource,
  openArchive: (source: BackupSource) => AsyncIterable<Uint8Array>,
): Promise<BackupArchiveSummary> {
  const cache = caches.get(connection) ?? new Map<string, Promise<BackupArchiveSummary>>();
  caches.set(connection, cache);
  const key = JSON.stringify(source);
  const cached = cache.get(key);
  if (cached) return cached;
  if (cache.size >= CACHE_SIZE) cache.clear();
  const weighing = weigh(openArchive(source)).then(
    (weight) => {
      // Whatever broke the download off may be over when somebody tries again.
      if (!weight.whole) cache.delete(key);
      return weight;
    },
    (error: unknown) => {
      cache.delete(key);
      throw error instanceof Failed ? error : brokenDownloadError(error);
    },
  );
  cache.set(key, weighing);
  return weighing;
}

/** Two empty blocks end an archive. */
const END_BYTES = 1024;

/** This reads an archive to its end, or to the limit. */
async function weigh(archive: AsyncIterable<Uint8Array>): Promise<BackupArchiveSummary> {
  const hash = createHash('sha256');
  const decoder = createTarDecoder();
  const counted = countEntries(decoder.readable as unknown as AsyncIterable<ParsedTarEntry>);
  // A failure is reported where it is awaited below, and must not count as unhandled before.
  counted.catch(() => undefined);
  const writer = decoder.writable.getWriter();
  let bytes = 0;
  let tail = Buffer.alloc(0);
  for await (const piece of archive) {
    bytes += piece.length;
    if (bytes > MAX_ARCHIVE_BYTES) {
      await writer.abort();
      return { bytes, sha256: '', ...NOTHING_COUNTED, whole: false };
    }
    hash.update(piece);
    tail = Buffer.concat([tail, piece.subarray(-END_BYTES)]).subarray(-END_BYTES);
    await writer.write(piece);
  }
  const whole = tail.length === END_BYTES && tail.every((byte) => byte === 0);
  if (!whole) {
    await writer.abort();
    return { bytes, sha256: hash.digest('hex'), ...NOTHING_COUNTED, whole };
  }
  await writer.close();
  return { bytes, sha256: hash.digest('hex'), ...(await counted), whole };
}

type Counted = Pick<BackupArchiveSummary, 'entries' | 'empty' | 'owner' | 'below'>;
const NOTHING_COUNTED: Counted = { entries: 0, empty: 0, owner: { uid: 0, gid: 0, mode: 0 } };

async function countEntries(entries: AsyncIterable<ParsedTarEntry>): Promise<Counted> {
  let { entries: entryCount, empty, owner } = NOTHING_COUNTED;
  const below: string[] = [];
  for await (const { header, body } of entries) {
    const { type, size, uid = 0, gid = 0, mode = 0 } = header;
    if (entryCount === 0) owner = { uid, gid, mode: mode & 0o7777 };
    // Every name begins with that of the folder.
    else if (entryCount <= MAX_FOLDER_ENTRIES) below.push(header.name.replace(/^(?:\.?\/)?[^/]+\/|\/$/g, ''));
    if (type === 'file' && size === 0) empty += 1;
    entryCount += 1;
    await body.cancel();
  }
  const areAllListed = below.length === entryCount - 1;
  return { entries: entryCount, empty, owner, below: areAllListed ? below : undefined };
}
