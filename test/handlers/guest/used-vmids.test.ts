import { test } from 'vitest';
import { readVmidTraces, restoresOwnVmid } from '../../../handlers/guest/used-vmids.ts';
import type { ChangeOf } from '../../../src/core/changes/change.ts';
import { backupJob, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { guest, off, storage, unanswered, underHa, world } from '../../support/commands/scenario.ts';
import { answers, type Context, expectDecision, type Row, text } from '../ct/create/scenario.ts';
import { nodeCount, oldBackup, oldDisk, onOvh2, volume } from './taken-cases.ts';

async function traces(nodes: string[], context: Context) {
  const { byVmid, unread } = await readVmidTraces(context, nodes);
  return { found: [...byVmid.values()].flat(), vmids: [...byVmid.keys()], unread };
}

// biome-ignore format: this is a table
test.each<Row<string[]>>([
  ['an empty cluster has none', [], { found: [], unread: [] }, answers({ sharedVmids: undefined })],
  ['a shared backup counts once', [], { found: [{ kind: 'backup', vmid: 120, storage: 'backups', at: NOW / 1000 }] }, oldBackup],
  ['it is read where its storage is active', [], { vmids: [120], unread: [] }, oldBackup, storage('backups', { active: false }, 'ovh1')],
  ['a disk is one', [], { found: [{ kind: 'disk', vmid: 120, storage: 'local-zfs', node: 'ovh2' }] }, oldDisk],
  ['other volumes are none', [], { vmids: [121] }, onOvh2(volume('images', 121), volume('images'), volume('iso', 122)), storage('local-zfs', { content: ['images', 'iso'] })],
  ['a replication job is one', [], { found: [{ kind: 'replication', vmid: 120, id: '120-0' }] }, world({ jobs: [job('120-0', 'ovh1', 'ovh2')] })],
  ['so is an entry in HA', [], { found: [{ kind: 'ha', vmid: 120, id: 'ct:120' }] }, guest(120, { volumes: [] }), underHa(120)],
  ['a list without an answer is unread', [], { found: [], unread: ['HA'] }, unanswered('haServices')],
  ['a disabled one is not', [], { unread: [] }, storage('backups', { active: false, disabled: true })],
  ['nor is one for ISO images', [], { unread: [] }, storage('isos', { active: false, content: ['iso'] })],
  ['backups that the token cannot see are unread', [], { unread: ['storage backups'] }, storage('local', { content: [] }), world({ permissions: { '/': ['VM.Audit'] } })],
  ['so is a node that is off', [], { unread: [text('ovh2')] }, off('ovh2'), answers({ storages: async () => [] })],
  ['all of 16 running nodes are read', [], { vmids: [120] }, oldDisk, nodeCount(17), off('ovh4')],
  ['of 17, the others are not', ['ovh1'], { vmids: [], unread: [] }, oldDisk, nodeCount(17)],
  ['of 17, those of the new guest are', ['ovh2'], { vmids: [120] }, oldDisk, nodeCount(17)],
])('the traces of a vmid: %s', (_name, input, expected, ...given) =>
  expectDecision(traces, input, expected, world({ guests: [], backups: [], backupJobs: [], jobs: [] }), ...given),
);

test('the traces of a vmid: a backup job keeps both of its lists', () =>
  expectDecision(
    traces,
    [],
    {
      found: [
        { kind: 'backup-job', vmid: 120, id: 'a' },
        { kind: 'excluded', vmid: 121, id: 'a' },
      ],
    },
    world({ guests: [], backups: [], backupJobs: [], jobs: [] }),
    world({ backupJobs: [backupJob('a', [120], { exclude: [121] })] }),
  ));

test('the traces of a vmid: inactive storages are unread, the shared first', () =>
  expectDecision(
    traces,
    [],
    { unread: ['storage backups', 'storage local-zfs of ovh1'] },
    world({ guests: [], backups: [], backupJobs: [], jobs: [] }),
    storage('local-zfs', { active: false }, 'ovh1'),
    storage('backups', { active: false }),
  ));

// biome-ignore format: this is a table
test.each<Row<string | undefined>>([
  ...['vzdump-lxc-120-2026', 'vzdump-qemu-120-2026', 'ct/120/2026', 'vm/120/2026'].map((name): Row<string | undefined> => [`${name} is its own`, `store:backup/${name}`, true]),
  ['that of 1200 is not', 'pbs:backup/ct/1200/2026', false],
  ['a new guest has no backup', undefined, false],
])('a restore as 120: %s', (_name, ...row) =>
  expectDecision((backup: string | undefined) => restoresOwnVmid({ vmid: 120, backup } as ChangeOf<'create'>), ...row),
);
