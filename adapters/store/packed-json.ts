import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip, gunzip } from 'node:zlib';

/**
 * Data is stored in a text column as JSON. From {@link PIECE_LENGTH} characters on, it is gzipped and stored as base64
 * behind the prefix `gzip:`.
 */

const GZIP_PREFIX = 'gzip:';
const PIECE_LENGTH = 100_000;
/** Objects are taken apart down to the tables of monitoring; one with more than a few members is such a table. */
const SPLIT_DEPTH = 3;
const MAX_MEMBERS_TO_SPLIT = 50;

/** Other work runs between the pieces, and must not change `value` meanwhile. */
export async function packJson(value: object): Promise<string> {
  const pieces = joinIntoPieces(jsonFragments(value, SPLIT_DEPTH));
  const first = pieces.next().value ?? '';
  if (first.length < PIECE_LENGTH) return first;
  const gzip = createGzip({ level: 1 });
  gzip.write(first);
  const [chunks] = await Promise.all([gzip.toArray(), pipeline(pieces, gzip)]);
  return GZIP_PREFIX + Buffer.concat(chunks).toString('base64');
}

export async function unpackJson(text: string): Promise<object> {
  if (!text.startsWith(GZIP_PREFIX)) return JSON.parse(text);
  return JSON.parse((await promisify(gunzip)(Buffer.from(text.slice(GZIP_PREFIX.length), 'base64'))).toString());
}

function* joinIntoPieces(texts: Iterable<string>): Generator<string, undefined> {
  let piece = '';
  for (const text of texts) {
    piece += text;
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = '';
  }
  yield piece;
}

function* jsonFragments(value: unknown, depth: number): Generator<string> {
  if (depth === 0 || typeof value !== 'object' || value === null || Array.isArray(value))
    return yield JSON.stringify(value);
  if (Object.keys(value).length > MAX_MEMBERS_TO_SPLIT) return yield JSON.stringify(value);
  let comma = '';
  yield '{';
  for (const [key, member] of Object.entries(value)) {
    if (member === undefined) continue;
    yield `${comma}${JSON.stringify(key)}:`;
    yield* jsonFragments(member, depth - 1);
    comma = ',';
  }
  yield '}';
}
