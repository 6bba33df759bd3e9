import { describe, expect, test } from 'vitest';
import { newestUsableBackup } from '../../../../../src/core/backups/usable-backups.ts';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import type { ClusterConnection } from '../../../../../src/core/cluster/cluster.ts';
import { backupsFrom } from '../../../../../src/core/pve/answers/storage.ts';
import type { BackupAgeMemory } from '../../../../../src/monitoring/conditions/backup-age.ts';
import { assessBackupAges } from '../../../../../src/monitoring/conditions/backup-age-alert.ts';
import { rememberArchives, rememberLoggedBackups } from '../../../../../src/monitoring/detectors/backups/archives.ts';
import { readMonitoredBackupJobs } from '../../../../../src/monitoring/detectors/backups/jobs.ts';
import { withKnownDamage } from '../../../../../src/monitoring/known-backups/lost-chunks.ts';
import type { SystemContext } from '../../../../../src/monitoring/systems/system.ts';

const NOW = 1_800_000_000;
const guest = { vmid: 102, name: 'shop', type: 'lxc', node: 'pve1' } as const;
const row = (age: number) => ({
  volid: `pbs:backup/ct/102/${age}`,
  ctime: NOW - age,
  size: 4096,
  notes: 'shop',
  protected: false,
});
const old = row(9 * DAY);
const fresh = row(HOUR);
const failed = { ...fresh, verification: { state: 'failed' } };

/** Returns a function that shows monitoring a list of backups, and gives the text of the alert that is then open. */
function monitoring() {
  const jobs = readMonitoredBackupJobs([{ id: 'nightly', all: 1, storage: 'pbs', schedule: '02:30', enabled: 1 }]);
  const memory: BackupAgeMemory = { since: { 102: 0 }, listed: {}, good: {}, begun: 0, jobs };
  const world = {
    guests: { 102: guest },
    limits: { backupTooOld: 26 * HOUR, zone: 'UTC' },
    trouble: {},
    nodes: {},
    storages: {},
    backupActivity: () => ({}),
  };
  const context = { at: NOW, world } as unknown as SystemContext;
  const sees = (data: unknown, more = {}) => {
    rememberArchives(memory, { cluster: 'off', node: 'pve1', storage: 'pbs', at: NOW, data, ...more }, context.world);
    return assessBackupAges(memory, Object.values(context.world.guests), context).troubles[0]?.text;
  };
  return { memory, sees };
}

test.each([
  ['is finished', fresh, fresh],
  ['still runs or has crashed', { ...fresh, size: 1 }, old],
  ['failed its verification', failed, old],
])('commands and monitoring agree on the last backup when the newest %s', (_, newest, last) => {
  const { memory, sees } = monitoring();
  sees([old, fresh], { node: 'pve2' });
  sees([old, newest]);
  expect(memory.good[102]).toBe(last.ctime);
  expect(newestUsableBackup(backupsFrom('pbs', [old, newest]))?.at).toBe(last.ctime);
});

test('a guest whose only backup is damaged is said to have no usable one', () => {
  expect(monitoring().sees([failed])).toMatch(/^No USABLE backup: 102 shop\n.*damaged/);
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

const VERIFIED_AT = NOW - DAY;
const upid = `UPID:vault:0000002E:00033311:0000000C:${VERIFIED_AT.toString(16)}:verificationjob:main:root@pam:`;

test.each([
  [{}, undefined],
  [{ namespace: 'lab' }, undefined],
  [{ foundAt: VERIFIED_AT }, undefined],
  [{ foundAt: VERIFIED_AT - 1 }, old],
  [{ datastore: 'second' }, fresh],
  [{ server: 'offsite' }, fresh],
])('in a datastore with lost chunks, only a backup that was verified since counts: %o', async (where, last) => {
  const data = [{ ...old, verification: { state: 'ok', upid } }, fresh];
  const cluster = {
    observe: async (endpoint: string) => ({ endpoint, status: 200, data }),
    reader: () => ({
      backupStorages: async () => [{ id: 'pbs', settings: { server: 'vault.example', datastore: 'main' } }],
      backups: async () => ({ found: backupsFrom('pbs', data), unread: [] }),
      storedBackups: async () => backupsFrom('pbs', data),
    }),
  } as unknown as ClusterConnection;
  const connection = withKnownDamage(cluster, {
    servers: { vault: { url: 'https://vault.example:8007' }, offsite: { url: 'https://offsite.example:8007' } },
    incompleteBackups: async () => ({}),
    serverDamage: async () => [
      { server: 'vault', datastore: 'main', namespace: '', name: 'ct/7/1', foundAt: NOW - 2 * HOUR, ...where },
    ],
  });
  expect(newestUsableBackup((await connection.reader().backups(guest)).found)?.at).toBe(last?.ctime);
  expect(newestUsableBackup(await connection.reader().storedBackups('pve1', 'pbs'))?.at).toBe(last?.ctime);
  const { memory, sees } = monitoring();
  sees(data, await connection.observe('/nodes/pve1/storage/pbs/content?content=backup'));
  expect(memory.good[102]).toBe(last?.ctime);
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
