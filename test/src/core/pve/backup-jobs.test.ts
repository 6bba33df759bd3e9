import { expect, test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { backupJobIncludes, backupJobMemberParams, nameBackupJob } from '../../../../src/core/pve/backup-jobs.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';

const job = { all: false, vmids: [], exclude: [103] };

test.each([
  ['all', { ...job, all: true }, [104]],
  ['those of a pool, whatever else it says', { ...job, pool: 'web' }, [103]],
  ['those it names', { ...job, vmids: [104] }, [104]],
  ['those on its node', { ...job, all: true, node: 'ovh1' }, []],
])('a job takes %s', (_, wanted, taken) => {
  const guests = [
    { vmid: 103, node: 'ovh2', pool: 'web' },
    { vmid: 104, node: 'ovh2' },
  ];
  expect(guests.filter((guest) => backupJobIncludes(wanted, guest)).map(({ vmid }) => vmid)).toEqual(taken);
});

test.each([
  ['listed and on its node', 100, 'a', true],
  ['listed and on another node', 100, 'b', false],
  ['not listed', 101, 'a', false],
])('whether the job of one node takes a guest that is %s', (_, vmid, node, expected) => {
  expect(backupJobIncludes(backupJob('nightly', [], { vmids: [100], node: 'a' }), { vmid, node })).toBe(expected);
});

test.each<[number[], 'join' | 'leave', Partial<BackupJob>, object | undefined]>([
  [[200, 300], 'join', { vmids: [300, 1000] }, { vmid: '200,300,1000' }],
  [[200], 'join', { vmids: [200] }, undefined],
  [[200], 'leave', { vmids: [200, 300] }, { vmid: '300' }],
  [[200], 'leave', { all: true }, { exclude: '200' }],
  [[200], 'join', { all: true, exclude: [200] }, { delete: 'exclude' }],
  [[200], 'join', { all: true }, undefined],
])('the guests %j %s the job %j', (vmids, change, settings, params) => {
  expect(backupJobMemberParams(backupJob('nightly', [], settings), { change, vmids })).toEqual(params);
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
