import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import type { BackupFile } from '../../../../src/core/backups/backups.ts';
import { EXCLUDE_FILE, searchForExcludes } from '../../../../src/core/backups/exclude-files.ts';
import { Failed } from '../../../../src/core/failure.ts';
import { failure } from '../../../support/commands/scenario.ts';

const BACKUP = { node: 'ovh1', storage: 'pbs', volid: 'pbs:backup/ct/103/a' };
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
  expect(await searchForExcludes(BACKUP, run, reader)).toMatchObject({ listed: 300, open: { length: 102 } });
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
