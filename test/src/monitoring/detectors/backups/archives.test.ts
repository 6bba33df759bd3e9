import { describe, expect, test } from 'vitest';
import { newestUsableBackup } from '../../../../../src/core/backups/usable-backups.ts';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { backupsFrom } from '../../../../../src/core/pve/answers/storage.ts';
import { rememberLoggedBackups } from '../../../../../src/monitoring/detectors/backups/archives.ts';
import { failed, fresh, monitoring, NOW, old } from './listed-archives.ts';

test.each([
  ['is finished', fresh, fresh],
  ['still runs or has crashed', { ...fresh, size: 1 }, old],
])('commands and monitoring agree on the last backup when the newest %s', (_, newest, last) => {
  const { memory, sees } = monitoring();
  sees([old, fresh], { node: 'pve2' });
  sees([old, newest]);
  expect(memory.good[102]).toBe(last.ctime);
  expect(newestUsableBackup(backupsFrom('pbs', [old, newest]))?.at).toBe(last.ctime);
});

test('when the newest backup fails its verification, the older one is in doubt, and the alert gives the safe order', () => {
  const { memory, sees } = monitoring();
  sees([old, fresh], { node: 'pve2' });
  expect(sees([old, failed])).toMatch(/^No USABLE backup.*back up again, then verify/s);
  expect(sees([old], { failedAt: { 102: NOW } })).toMatch(/^No USABLE backup.*not verified since/s);
  expect(memory.good).toEqual({});
});

describe('beside a cluster that was never seen', () => {
  const unseen = { hasUnseenNeighbour: true };

  test('a recent backup with our name neither counts nor raises an alert', () => {
    const { memory, sees } = monitoring();
    expect(sees([fresh], unseen)).toBeUndefined();
    expect(memory.good).toEqual({});
  });

  test('an alert opens if no backup is recent, and ends only when the owner of a new one is known', () => {
    const { sees } = monitoring();
    expect(sees([old], unseen)).toBeDefined();
    expect(sees([old, fresh], unseen)).toBeDefined();
    expect(sees([old, fresh])).toBeUndefined();
  });
});

test.each([
  ['is forgotten if it has failed its verification since', { damagedVolids: [fresh.volid] }, old],
  ['is kept if it was verified after a loss of chunks', { lostChunks: { foundAt: NOW - DAY, volids: [] } }, fresh],
])('when only task logs are left, the last listed backup %s', (_, signs, last) => {
  const { memory, sees } = monitoring();
  const data = [old, fresh].map((one) => ({ ...one, vmid: 102 }));
  sees(data);
  rememberLoggedBackups(memory, { cluster: 'off', node: 'pve2', storage: 'pbs', at: NOW, data, ...signs }, true);
  expect(memory.good[102]).toBe(last.ctime);
});
