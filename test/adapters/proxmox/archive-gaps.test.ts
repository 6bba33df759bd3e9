import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { zstdDecompressSync } from 'node:zlib';
import { packTar, type TarEntry } from 'modern-tar';
import { expect, test } from 'vitest';
import { findOwnerInParentFolder } from '../../../adapters/proxmox/archive-owner.ts';
import { weighBackupOnce } from '../../../adapters/proxmox/archive-size.ts';

/** For each path below the folder, the size of a file, or Proxmox's letter for another type. */
type Tree = Readonly<Record<string, number | 'd' | 'h' | 'l' | 'p' | 's'>>;

const sourceOf = (path: string) =>
  ({ kind: 'backup', node: 'ovh1', storage: 'pbs', volid: 'v', pathBase64: btoa(path) }) as const;

function tarOf(tree: Tree, ...more: TarEntry[]): Promise<Uint8Array> {
  const types = { d: 'directory', h: 'link', l: 'symlink', p: 'fifo', s: 'file' } as const;
  const entries = Object.entries<Tree[string]>({ '': 'd', ...tree }).map(([path, size]): TarEntry => {
    const name = `x/${path}`;
    if (typeof size === 'number') return { header: { name, size }, body: new Uint8Array(size) };
    return { header: { name, size: 0, type: types[size], linkname: 'x/a' } };
  });
  return packTar([...entries, ...more]);
}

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

test('the owner of a file comes from its own entry in its folder, unless the tar stops before that', async () => {
  const owner = { uid: 33, gid: 34, mode: 0o2750 };
  const tar = await tarOf({ d: 'd', 'd/f': 0 }, { header: { name: 'x/f', size: 0, ...owner } });
  const find = (sent: Uint8Array) =>
    findOwnerInParentFolder(sourceOf('/srv/x/f'), (folder) => {
      expect(atob(folder.pathBase64)).toBe('/srv/x');
      return Readable.from([sent]);
    });
  expect(await find(tar)).toEqual(owner);
  expect(await find(tar.subarray(0, -1024))).toEqual(owner);
  expect(await find(tar.subarray(0, -1536))).toBeUndefined();
});
