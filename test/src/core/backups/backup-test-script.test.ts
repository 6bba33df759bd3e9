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

test('a backup test runs the guest’s own /etc/bascule/backup-check for up to two minutes', () => {
  expect(BACKUP_CHECK_SCRIPT).toContain('-x /etc/bascule/backup-check');
  expect(BACKUP_CHECK_SCRIPT).toContain('timeout 120 /etc/bascule/backup-check >&2 || fails ');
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
])('a backup test fails if %s gets no answer from its database, %s', (tool, name) => {
  const tools = `PATH=/nonexistent; systemctl() { :; }; ${tool}() { :; }; timeout() { return 124; }`;
  const { status, stderr } = spawnSync('sh', ['-c', `${tools}\n${BACKUP_CHECK_SCRIPT}`], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, expect.stringContaining(`${name} does NOT answer`)]);
});

test('a backup test fails for a failed service, but not for one that waits for the network', () => {
  const tools = 'PATH=/nonexistent; timeout() { :; }; grep() { command -p grep "$@"; }; cut() { command -p cut "$@"; }';
  const units = 'systemctl() { echo app.service failed; echo networking.service failed; }';
  const { status, stderr } = spawnSync('sh', ['-c', `${tools}\n${units}\n${BACKUP_CHECK_SCRIPT}`], {
    encoding: 'utf8',
  });
  expect([status, stderr]).toEqual([1, 'Service FAILED in the copy: app.service\n']);
});
