import { expect, test } from 'vitest';
import {
  backupsToPrune,
  describeBackupRetention,
  retentionFromProxmox,
  retentionParameter,
} from '../../src/core/pve/retention.ts';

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
