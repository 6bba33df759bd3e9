import { createHash } from 'node:crypto';
import { createTarDecoder, type ParsedTarEntry } from 'modern-tar';
import type { BackupWeight } from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import { ARCHIVE_LIMIT, MOST_LISTED } from '../../src/core/nodes.ts';
import type { BackupSource } from '../../src/core/plan.ts';
import { brokeOff } from './backup-archive.ts';

/** Of one connection: nobody changes a backup, and what is planned twice is read once. */
const weighed = new WeakMap<object, Map<string, Promise<BackupWeight>>>();
const MOST = 100;

export function weighOnce(
  connection: object,
  source: BackupSource,
  archive: (source: BackupSource) => AsyncIterable<Uint8Array>,
): Promise<BackupWeight> {
  const known = weighed.get(connection) ?? new Map<string, Promise<BackupWeight>>();
  weighed.set(connection, known);
  const key = JSON.stringify(source);
  const before = known.get(key);
  if (before) return before;
  if (known.size >= MOST) known.clear();
  const found = weigh(archive(source)).then(
    (weight) => {
      // Whatever broke it off may be over when somebody tries again.
      if (!weight.whole) known.delete(key);
      return weight;
    },
    (error: unknown) => {
      known.delete(key);
      throw error instanceof Failed ? error : brokeOff(error);
    },
  );
  known.set(key, found);
  return found;
}

/** Two empty blocks end an archive. */
const END = 1024;

/** Reads an archive once through, or to the limit. */
async function weigh(archive: AsyncIterable<Uint8Array>): Promise<BackupWeight> {
  const sum = createHash('sha256');
  const decoder = createTarDecoder();
  const counted = countEntries(decoder.readable as unknown as AsyncIterable<ParsedTarEntry>);
  // Told by whoever awaits it below, and not twice.
  counted.catch(() => undefined);
  const writer = decoder.writable.getWriter();
  let bytes = 0;
  let last = Buffer.alloc(0);
  for await (const piece of archive) {
    bytes += piece.length;
    if (bytes > ARCHIVE_LIMIT) {
      await writer.abort();
      return { bytes, sha256: '', ...NOTHING, whole: false };
    }
    sum.update(piece);
    last = Buffer.concat([last, piece.subarray(-END)]).subarray(-END);
    await writer.write(piece);
  }
  const whole = last.length === END && last.every((byte) => byte === 0);
  await (whole ? writer.close() : writer.abort());
  return { bytes, sha256: sum.digest('hex'), ...(whole ? await counted : NOTHING), whole };
}

type Counted = Pick<BackupWeight, 'entries' | 'empty' | 'owner' | 'below'>;
const NOTHING: Counted = { entries: 0, empty: 0, owner: { uid: 0, gid: 0, mode: 0 } };

async function countEntries(entries: AsyncIterable<ParsedTarEntry>): Promise<Counted> {
  let { entries: seen, empty, owner } = NOTHING;
  const below: string[] = [];
  for await (const { header, body } of entries) {
    const { type, size, uid = 0, gid = 0, mode = 0 } = header;
    if (seen === 0) owner = { uid, gid, mode: mode & 0o7777 };
    // Every name begins with that of the folder.
    else if (seen <= MOST_LISTED) below.push(header.name.replace(/^(?:\.?\/)?[^/]+\/|\/$/g, ''));
    if (type === 'file' && size === 0) empty += 1;
    seen += 1;
    await body.cancel();
  }
  return { entries: seen, empty, owner, ...(below.length === seen - 1 ? { below } : {}) };
}
