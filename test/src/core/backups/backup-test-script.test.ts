import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import {
  BACKUP_CHECK_SCRIPT,
  failedUnitsIn,
  howToInspectBackup,
  unitsIfOnlyTheyFailed,
} from '../../../../src/core/backups/backup-test-script.ts';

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
  expect(BACKUP_CHECK_SCRIPT).toContain('timeout 120 /etc/bascule/backup-check');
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

test.each([
  ['pg_isready', 'PostgreSQL'],
  ['mysqladmin', 'MySQL or MariaDB'],
])('a backup test fails if %s gets no answer', (tool, name) => {
  const tools = `PATH=/nonexistent; systemctl() { :; }; ${tool}() { :; }; timeout() { return 124; }`;
  const { status, stderr } = spawnSync('sh', ['-c', `${tools}\n${BACKUP_CHECK_SCRIPT}`], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, expect.stringContaining(`${name} does NOT answer`)]);
});
