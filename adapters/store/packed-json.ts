import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip, gunzip } from 'node:zlib';

/** Plain data in a text column: JSON, and from {@link PIECE} characters on `gzip:` and base64 of it. */

const MARK = 'gzip:';
const PIECE = 100_000;
/** Objects are taken apart down to the tables of monitoring; one with more than a few members is such a table. */
const DEPTH = 3;
const FEW = 50;

/** Other work goes on between its pieces, and must not change `value`. */
export async function packed(value: object): Promise<string> {
  const pieces = gathered(jsonOf(value, DEPTH));
  const first = pieces.next().value ?? '';
  if (first.length < PIECE) return first;
  const gzip = createGzip({ level: 1 });
  gzip.write(first);
  const [chunks] = await Promise.all([gzip.toArray(), pipeline(pieces, gzip)]);
  return MARK + Buffer.concat(chunks).toString('base64');
}

export async function unpacked(text: string): Promise<object> {
  if (!text.startsWith(MARK)) return JSON.parse(text);
  return JSON.parse((await promisify(gunzip)(Buffer.from(text.slice(MARK.length), 'base64'))).toString());
}

function* gathered(texts: Iterable<string>): Generator<string, undefined> {
  let piece = '';
  for (const text of texts) {
    piece += text;
    if (piece.length < PIECE) continue;
    yield piece;
    piece = '';
  }
  yield piece;
}

function* jsonOf(value: unknown, depth: number): Generator<string> {
  if (depth === 0 || typeof value !== 'object' || value === null || Array.isArray(value))
    return yield JSON.stringify(value);
  if (Object.keys(value).length > FEW) return yield JSON.stringify(value);
  let comma = '';
  yield '{';
  for (const [key, member] of Object.entries(value)) {
    if (member === undefined) continue;
    yield `${comma}${JSON.stringify(key)}:`;
    yield* jsonOf(member, depth - 1);
    comma = ',';
  }
  yield '}';
}
