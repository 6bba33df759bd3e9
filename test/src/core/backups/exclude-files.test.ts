import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import type { BackupFile } from '../../../../src/core/backups/backups.ts';
import { EXCLUDE_FILE, MOST_FOLDERS, searchForExcludes } from '../../../../src/core/backups/exclude-files.ts';
import { Failed } from '../../../../src/core/failure.ts';
import { failure } from '../../../support/commands/scenario.ts';

const BACKUP = { node: 'ovh1', storage: 'pbs', volid: 'pbs:backup/ct/103/a', mountpoints: [] };
const PATH = `/srv/www/${EXCLUDE_FILE}`;
const folder = (name: string): BackupFile => ({ name, type: 'directory' });

/** The backup has one file, in `/srv/www`. The search comes to the `emptyFolders` first. */
function readerOf(text: string, file: Partial<BackupFile> = {}, emptyFolders = 0) {
  const tree = new Map<string, BackupFile[]>([
    ['/', [...Array.from({ length: emptyFolders }, (_, index) => folder(String(index))), folder('srv')]],
    ['/srv', [folder('www')]],
    ['/srv/www', [{ name: EXCLUDE_FILE, type: 'file', size: text.length, ...file }]],
  ]);
  return {
    backupFiles: async (_node: string, _storage: string, _volid: string, path: string) => tree.get(path) ?? [],
    backupFile: async () => Buffer.from(text),
  };
}

test.each<[string, string, Partial<BackupFile>, string | undefined]>([
  ['a pattern after a comment may leave data out', '# big\n/photos\n', {}, PATH],
  ['an indented pattern may', '  photos', {}, PATH],
  ['a link may, since it is not read', '', { type: 'symlink', size: undefined }, PATH],
  ['a file that is too long to read may', '# none', { size: 65_537 }, PATH],
  ['the longest file that is read has only comments', '# none', { size: 65_536 }, undefined],
  ['comments, blank lines and exceptions leave nothing out', ' # none\r\n\r\n!/keep\n', {}, undefined],
  ['an empty file leaves nothing out', '', {}, undefined],
  ['a folder of that name leaves nothing out', '', { type: 'directory', size: undefined }, undefined],
  ['a file of another name leaves nothing out', '/photos', { name: '.gitignore' }, undefined],
])('%s', async (_, text, file, found) => {
  expect((await searchForExcludes(BACKUP, randomUUID(), readerOf(text, file))).found).toBe(found);
});

test('a long search goes on in its next turn', async () => {
  const [run, reader] = [randomUUID(), readerOf('/photos', {}, 400)];
  expect(await searchForExcludes(BACKUP, run, reader)).toMatchObject({ listed: 300, isOver: false });
  expect(await searchForExcludes(BACKUP, run, reader)).toMatchObject({ listed: 403, found: PATH });
});

test.each(['backupFiles', 'backupFile'])('a folder is not skipped after %s has failed', async (method) => {
  const [run, reader] = [randomUUID(), readerOf('/photos')];
  const broken = { ...reader, [method]: async () => failure() };
  await expect(searchForExcludes(BACKUP, run, broken)).rejects.toThrow(Failed);
  expect((await searchForExcludes(BACKUP, run, reader)).found).toBe(PATH);
});

test('a finished search says nothing of another backup of the same run', async () => {
  const run = randomUUID();
  await searchForExcludes(BACKUP, run, readerOf(''));
  const other = { ...BACKUP, volid: 'pbs:backup/ct/104/a' };
  expect((await searchForExcludes(other, run, readerOf('/photos'))).found).toBe(PATH);
});

/** Every folder has ten others, without an end. Only `home` has a file. */
function endlessReader(home: string) {
  return {
    async backupFiles(_node: string, _storage: string, _volid: string, path: string) {
      const folders = Array.from({ length: 10 }, (_, index) => folder(String(index)));
      return path === home ? [...folders, { name: EXCLUDE_FILE, type: 'file', size: 1 }] : folders;
    },
    backupFile: async () => Buffer.from('*'),
  };
}

// biome-ignore format: this is a table
test.each<[string, string, string[], boolean]>([
  ['two levels down', '/9/9', [], true],
  ['deeper than the search goes', '/9/9/9', [], false],
  ['two levels below a deep mount point', '/9/9/9/9/9/9', ['/', '/9/9/9/9'], true],
  ['above a deep mount point', '/9/9/9', ['/9/9/9/9/'], true],
  ['in the last of several mount points', '/3/3/3/9', ['/1', '/2/2', '/3/3/3'], true],
  ['beside a mount point that the backup lacks', '/9/9', ['/gone/data'], true],
])('among endless folders, the search ends, and whether it finds a file %s', async (_, home, mountpoints, isFound) => {
  const [run, backup, reader] = [randomUUID(), { ...BACKUP, mountpoints }, endlessReader(home)];
  await searchForExcludes(backup, run, reader);
  const { found, isOver, listed } = await searchForExcludes(backup, run, reader);
  expect([found !== undefined, isOver]).toEqual([isFound, true]);
  expect(listed).toBeLessThanOrEqual(MOST_FOLDERS);
});

function readerFailingAt(name: string, kind: 'refused' | 'unavailable') {
  const reader = readerOf('/photos');
  return {
    ...reader,
    async backupFiles(node: string, storage: string, volid: string, path: string) {
      if (path === `/${name}`) throw new Failed({ kind, what: 'not listed', why: 'no such entry', next: '' });
      return [...(path === '/' ? [folder(name)] : []), ...(await reader.backupFiles(node, storage, volid, path))];
    },
  };
}

test('a folder whose name is not UTF-8 is skipped', async () => {
  const search = await searchForExcludes(BACKUP, randomUUID(), readerFailingAt('caf\uFFFD', 'refused'));
  expect(search.found).toBe(PATH);
});

test.each([
  ['café', 'refused'],
  ['caf\uFFFD', 'unavailable'],
] as const)('the search fails if %s is %s twelve times', async (name, kind) => {
  const [run, reader] = [randomUUID(), readerFailingAt(name, kind)];
  for (let tries = 1; tries < 12; tries += 1)
    await expect(searchForExcludes(BACKUP, run, reader)).rejects.toThrow(Failed);
  expect(await searchForExcludes(BACKUP, run, reader)).toMatchObject({ failed: 'no such entry', isOver: true });
});
