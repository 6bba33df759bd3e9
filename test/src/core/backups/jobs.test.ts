import { expect, test } from 'vitest';
import { backupJobsIfPermitted, disksNotBackedUp, volumesNotBackedUp } from '../../../../handlers/guest/backups.ts';
import { excuseUntilFirstRun, maxBackupAge } from '../../../../src/core/backups/backup-verdict.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { backupJobIncludes, backupJobMemberParams, nameBackupJob } from '../../../../src/core/pve/backup-jobs.ts';
import { scheduledRunsWithin } from '../../../../src/core/pve/calendar-event.ts';
import { backupJob, fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { failing, silent } from '../../../support/commands/outcomes.ts';

const jobWith = (settings: Partial<BackupJob>) => backupJob('nightly', [], settings);

test.each([
  ['listed and on its node', 100, 'a', true],
  ['listed and on another node', 100, 'b', false],
  ['not listed', 101, 'a', false],
])('whether the job of one node takes a guest that is %s', (_, vmid, node, expected) => {
  expect(backupJobIncludes(jobWith({ vmids: [100], node: 'a' }), { vmid, node })).toBe(expected);
});

test.each<[number[], 'join' | 'leave', Partial<BackupJob>, object | undefined]>([
  [[200, 300], 'join', { vmids: [300, 1000] }, { vmid: '200,300,1000' }],
  [[200], 'join', { vmids: [200] }, undefined],
  [[200], 'leave', { vmids: [200, 300] }, { vmid: '300' }],
  [[200], 'leave', { all: true }, { exclude: '200' }],
  [[200], 'join', { all: true, exclude: [200] }, { delete: 'exclude' }],
  [[200], 'join', { all: true }, undefined],
])('the guests %j %s the job %j', (vmids, change, settings, params) => {
  expect(backupJobMemberParams(jobWith(settings), { change, vmids })).toEqual(params);
});

const DIGEST = '0a'.repeat(20);

test.each<[string, Partial<BackupJob>, string | undefined]>([
  ['backup-1a2b3c4d-5e6f', { comment: ' Databases ' }, 'Databases'],
  ['1a2b3c4d-5e6f-4a1b-8c2d-0123456789ab', { comment: ' ', storage: 'pbs' }, 'job to pbs'],
  [`${DIGEST}:12`, {}, 'job to local'],
  ['nightly', { comment: 'Databases' }, undefined],
  ['web-20261201-0230', {}, undefined],
  [`old-${DIGEST}:1`, {}, undefined],
  [`${DIGEST}:1-old`, {}, undefined],
])('the job %s gets a name only if Proxmox made up its id', (id, settings, name) => {
  expect(nameBackupJob({ ...settings, id })).toBe(name);
});

const NIGHTLY = jobWith({ schedule: '02:00' });
const WEEKLY = jobWith({ schedule: 'sat 02:00' });
const DISABLED = { ...NIGHTLY, enabled: false };

test.each<[string, number, BackupJob[]]>([
  ['no job', 24 + 2, []],
  ['a weekly and a nightly job', 24 + 2, [WEEKLY, NIGHTLY]],
  ['a weekly and a disabled job', 7 * 24 + 2, [WEEKLY, DISABLED]],
])('with %s, a backup is overdue after %i hours', (_, hours, jobs) => {
  expect(maxBackupAge(jobs)).toBe(hours * HOUR);
});

test.each<[string, number, BackupJob[]]>([
  ['only a disabled job', 24 + 2, [DISABLED]],
  ['a weekly and a nightly job', 2 + 2, [WEEKLY, NIGHTLY]],
  ['a job on Saturdays', 5 * 24 + 2 + 2, [WEEKLY]],
])('with %s, a guest from Monday 00:00 needs its first backup after %i hours', (_, hours, jobs) => {
  const createdAt = Date.UTC(2026, 11, 7) / 1000;
  const runs = jobs.flatMap(({ enabled, schedule }) =>
    enabled ? scheduledRunsWithin(schedule, createdAt, 8, 'UTC') : [],
  );
  expect(excuseUntilFirstRun(createdAt, runs, maxBackupAge(jobs)).until).toBe(createdAt + hours * HOUR);
});

test('a backup leaves out excluded disks, devices and bind mounts', async () => {
  const reader = fakeView(fourNodes());
  const guest = await reader.guestDetail(await reader.findGuest('103'));
  const volumes = [
    ...guest.volumes,
    { key: 'mp0', storage: 'tank', volid: 'tank:cache', mountpoint: '/cache', notBackedUp: true, replicate: true },
    { key: 'mp1', volid: '/dev/sdb', replicate: false },
    { key: 'mp2', volid: '/mnt/photos', mountpoint: '/photos', replicate: false },
  ] as const;
  expect(volumesNotBackedUp(volumes)).toEqual(['mp0 /cache', 'mp1 /dev/sdb', 'mp2 /photos']);
  expect(disksNotBackedUp({ ...guest, volumes })).toEqual(['mp0 /cache', 'mp1 /dev/sdb']);
});

test('jobs that the token may not see are unknown, and any other failure is passed on', async () => {
  expect(await backupJobsIfPermitted(async () => [NIGHTLY])).toEqual([NIGHTLY]);
  expect(await backupJobsIfPermitted(failing('no-privilege'))).toBeUndefined();
  await expect(backupJobsIfPermitted(silent)).rejects.toMatchObject({ failure: { kind: 'unavailable' } });
});
