import { expect, test } from 'vitest';
import { brokenDownloadError, filePathIn } from '../../../../src/core/backups/archive-source.ts';
import {
  BACKUP_CHECK_SCRIPT,
  failedUnitsIn,
  howToInspectBackup,
  unitsIfOnlyTheyFailed,
} from '../../../../src/core/backups/backup-test-script.ts';
import { isUsableBackup, withLostChunks } from '../../../../src/core/backups/usable-backups.ts';
import { plainFailure } from '../../../../src/core/failure.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { refused } from '../../../support/commands/outcomes.ts';

test.each([
  ['Checking the mail queue', ['nginx.service']],
  ['PostgreSQL does NOT answer in the copy', []],
  ['MySQL or MariaDB does NOT answer in the copy', []],
  ['Its own check FAILED in the copy: /etc/bascule/backup-check', []],
])('beside the line "%s", the units that alone failed a backup test are %j', (line, units) => {
  expect(unitsIfOnlyTheyFailed(`Service FAILED in the copy: nginx.service\n${line}\n`)).toEqual(units);
});

test('a backup test looks for the check of a guest at the documented path', () => {
  expect(BACKUP_CHECK_SCRIPT).toContain('-x /etc/bascule/backup-check');
});

test.each<[unknown, string[]]>([
  [{ failedUnits: ['nginx.service'] }, ['nginx.service']],
  [{ failedUnits: 'nginx.service' }, []],
  [null, []],
])('the stored result %j names the failed units %j', (result, units) => {
  expect(failedUnitsIn(result)).toEqual(units);
});

test('a backup that failed its test is inspected by restoring that guest', () => {
  expect(howToInspectBackup(103)).toContain('ct restore vmid:103');
});

test('lost chunks put every backup in doubt that garbage collection does not name', () => {
  const [newer, older] = [backup(103, 1), backup(103, 25)];
  expect([newer, older].map((one) => withLostChunks(one, { foundAt: 1, volids: [newer.volid] }))).toMatchObject([
    { lacksChunks: true },
    { isUnproven: true },
  ]);
  expect([newer, older].map((one) => isUsableBackup(withLostChunks(one, undefined)))).toEqual([true, true]);
});

test('a path is found among other arguments, as text or as bytes', () => {
  expect(filePathIn({ vmid: 103, path: '/etc' })).toEqual({ path: '/etc' });
  expect(filePathIn({ vmid: 103, pathBase64: 'L/8=' })).toEqual({ pathBase64: 'L/8=' });
});

test('a download that breaks off keeps its cause, and suggests a verification', () => {
  const cause = new Error('socket closed');
  const error = brokenDownloadError(cause);
  expect(plainFailure(error.failure)).toMatchObject(refused('unavailable', 'socket closed', 'verify'));
  expect(error.cause).toBe(cause);
});
