import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { zstdDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { weighBackupOnce } from '../../../adapters/proxmox/archive-size.ts';
import { sourceOf, type Tree, tarOf } from './sample-archives.ts';

async function gapOf(tar: Uint8Array, listed: Tree): Promise<string> {
  // A split archive lists its names in no order.
  const list = async (folder = btoa('.')) =>
    Object.entries(listed)
      .filter(([path]) => posix.dirname(path) === atob(folder))
      .map(([path, size]) => ({
        filepath: btoa(path),
        ...(typeof size === 'number' ? { type: 'f', size } : { type: size }),
      }))
      .reverse();
  const { gap } = await weighBackupOnce({}, sourceOf('/srv/x'), () => Readable.from([tar]), list);
  return gap ? `${gap.kind} ${gap.path}`.trim() : 'whole';
}

test.each([
  ['after-zeros', 4096],
  ['at-hard-link', 2],
])('the recorded folder that is cut %s is refused for its hard link', async (name, size) => {
  const recorded = readFileSync(
    new URL(`../../fixtures/recordings/backup-server/folder-cut-${name}.tar.zst`, import.meta.url),
  );
  expect(await gapOf(zstdDecompressSync(recorded), { a: size, b: 'h', c: 2 })).toBe('hard-link b');
});

const LONG = 'n'.repeat(200);

test.each<[string, Tree, number, Tree, string]>([
  ['empty files, links, pipes and a socket', { a: 0, [LONG]: 1, l: 'l', p: 'p' }, 0, { s: 's' }, 'whole'],
  ['nothing in it', {}, 0, {}, 'whole'],
  ['a hard link that arrives as one', { a: 5, b: 'h' }, 0, {}, 'whole'],
  ['a hard link to a file that is not sent', { b: 'h' }, 0, {}, 'hard-link b'],
  ['an empty file for a deep hard link', { d: 'd', 'd/e': 'd', 'd/e/b': 0 }, 0, { 'd/e/b': 'h' }, 'hard-link d/e/b'],
  ['a stop at a deep hard link', { d: 'd', 'd/a': 1 }, 1024, { 'd/b': 'h', 'd.txt': 1 }, 'hard-link d/b'],
  ['a stop within the file before a hard link', { a: 9000 }, 4096, { b: 'h' }, 'cut a'],
  ['a stop between files before a hard link', { a: 1 }, 1024, { b: 1, c: 'h' }, 'cut b'],
  ['all files but no end', { a: 2048 }, 1024, {}, 'cut'],
  ['a deep file missing', { d: 'd' }, 0, { 'd/a': 1 }, 'differs d/a'],
  ['another size', { a: 1 }, 0, { a: 2 }, 'differs a'],
  ['another type', { a: 0 }, 0, { a: 'l' }, 'differs a'],
])('a folder with %s is judged by its tar and its listing', async (_, sent, lostBytes, alsoListed, expected) => {
  const tar = await tarOf(sent);
  expect(await gapOf(tar.subarray(0, tar.length - lostBytes), { ...sent, ...alsoListed })).toBe(expected);
});

test('a file that is not listed, or a garbled header, is noticed', async () => {
  const tar = await tarOf({ a: 1 });
  expect(await gapOf(tar, {})).toBe('differs a');
  expect(await gapOf(tar.with(620, 55), { a: 1 })).toMatch(/^cut/);
});

test('a folder of zeros is never whole, wherever it is cut', async () => {
  const tree = { a: 2048, d: 'd', [`d/${LONG}`]: 1500, e: 0 } as const;
  const tar = await tarOf(tree);
  for (let end = 0; end < tar.length; end += 256) expect(await gapOf(tar.subarray(0, end), tree)).toMatch(/^cut/);
});
