import { expect, test } from 'vitest';
import {
  backupsToPrune,
  describeBackupRetention,
  readTypedRetention,
  retentionFromProxmox,
  retentionParameter,
  retentionPeriodsIn,
} from '../../../../src/core/pve/retention.ts';

const PARIS = 'Europe/Paris';
const at = (time: string, isProtected = false) => ({ at: Date.parse(`${time}+01:00`) / 1000, protected: isProtected });
const days = (...times: string[]) => times.map((time) => at(`2026-${time}`));
const gone = (backups: ReturnType<typeof days>, rule: string) =>
  backupsToPrune(backups, retentionFromProxmox(rule)!, PARIS).map((backup) =>
    new Date(backup.at * 1000 + 3_600_000).toISOString().slice(5, 16),
  );

test('the newest backup of each day counts, and a day without one takes no place', () => {
  const backups = days('12-20T02:30', '12-20T14:00', '12-18T02:30', '12-17T02:30');
  expect(gone(backups, 'keep-daily=2')).toEqual(['12-20T02:30', '12-17T02:30']);
});

test('a week that a daily backup stands for is not counted again', () => {
  const backups = days('12-22T02:30', '12-21T02:30', '12-20T02:30', '12-13T02:30', '12-06T02:30');
  expect(gone(backups, 'keep-daily=1,keep-weekly=2')).toEqual(['12-21T02:30', '12-06T02:30']);
});

test('protected backups neither count nor go', () => {
  const backups = [
    at('2026-12-22T02:30', true),
    at('2026-12-21T02:30'),
    at('2026-12-20T02:30', true),
    at('2026-12-19T02:30'),
  ];
  expect(gone(backups, 'keep-last=1')).toEqual(['12-19T02:30']);
});

test('a rule without any number above 0 keeps everything, as Proxmox does', () => {
  expect(gone(days('12-22T02:30', '12-21T02:30'), 'keep-last=0')).toEqual([]);
  expect(retentionFromProxmox({ 'keep-all': '1' })).toBe('all');
  expect(retentionFromProxmox(undefined)).toBeUndefined();
});

test('is written for people and for Proxmox', () => {
  const keep = retentionFromProxmox({ 'keep-weekly': '4', 'keep-last': '3', 'keep-daily': 7 })!;
  expect([describeBackupRetention(keep), retentionParameter(keep)]).toEqual([
    'the last 3, 7 daily, 4 weekly',
    'keep-last=3,keep-daily=7,keep-weekly=4',
  ]);
});

test('keeping all overrides any count, and is written without one', () => {
  expect(retentionFromProxmox('keep-last=3, keep-all=1')).toBe('all');
  expect([describeBackupRetention('all'), retentionParameter('all')]).toEqual(['all', 'keep-all=1']);
});

test.each([
  ['hourly', '2026-12-21T03:00', '2026-12-21T03:59'],
  ['daily', '2026-12-21T00:00', '2026-12-21T23:59'],
  ['weekly', '2026-12-28T00:00', '2027-01-03T23:59'],
  ['monthly', '2026-12-01T00:00', '2026-12-31T23:59'],
  ['yearly', '2026-01-01T00:00', '2026-12-31T23:59'],
])('one %s period lasts from %s to %s by the clock of the node', (kind, from, to) => {
  const [first, last] = [at(from), at(to)];
  const backups = [{ ...first, at: first.at - 60 }, first, last, { ...last, at: last.at + 60 }];
  expect(backupsToPrune(backups, retentionFromProxmox(`keep-${kind}=9`)!, retentionPeriodsIn(PARIS))).toEqual([first]);
});

test('the last backups are kept however close they are', () => {
  expect(gone(days('12-20T02:32', '12-20T02:31', '12-20T02:30'), 'keep-last=2')).toEqual(['12-20T02:30']);
});

test('a backup that its week has discarded does not stand for its month', () => {
  const backups = days('12-01T02:30', '11-30T02:30', '11-20T02:30');
  expect(gone(backups, 'keep-weekly=1,keep-monthly=1')).toEqual(['11-30T02:30']);
});

test.each<[string, unknown]>([
  [' All ', 'all'],
  ['keep-all=1', 'all'],
  ['the last 12', { last: 12 }],
  ['keep-daily=7,keep-weekly=4', { daily: 7, weekly: 4 }],
  ['14 daily  ,  4 weekly', { daily: 14, weekly: 4 }],
  ['7 daily  and  4 weekly', { daily: 7, weekly: 4 }],
  ['7 daily  4 weekly', { daily: 7, weekly: 4 }],
])('the typed retention "%s" is understood', (text, keep) => {
  expect(readTypedRetention(text)).toEqual(keep);
});

test.each([
  '',
  'not all',
  'keep-all=0',
  'daily',
  '0 daily',
  '7 nightly',
  '7 daily=3',
  '7 daily, 3 daily',
  '10001 daily',
  'last 10000',
])('the typed retention "%s" is refused', (text) => {
  expect(readTypedRetention(text)).toBeUndefined();
});
