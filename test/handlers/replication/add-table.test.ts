import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { around, disks, off, storage, world } from '../../support/commands/scenario.ts';
import { conflict, gone, otherJob, ROOT } from './job-scenario.ts';

const beside = (more: Record<string, string>) => disks(103, { rootfs: ROOT, ...more });
const copies = (...storages: string[]) => ({ intent: { storages } });
const ON_DIR = 'local:103/vm-103-disk-1.raw';

// biome-ignore format: this is a table
test.each<Row>([
  ['announces a full first copy', { preview: { summary: /ovh4/, lines: [], details: [/everything/] }, result: { lines: [/103-1/] } }],
  ['takes a typed schedule', { sent: [{ schedule: '*/15' }] }, typed({ schedule: '*/15' })],
  ['skips a reserved number', { intent: { job: '103-2' } }, around({ reserved: ['replication/off/103-1'] })],
  ['ignores the jobs of other guests', { intent: { job: '103-0' }, facts: [/Disks/, /none$/] }, world({ jobs: [] }), otherJob('110-0')],
  ['says that the rights are not checked', { facts: [/Disks/, /jobs/, /not checked/] }, world({ permissions: {} })],
  ['needs a second node', conflict(/only one node/), gone('ovh2'), gone('ovh3'), gone('ovh4')],
  ['offers the other nodes that are up', { refused: 'bad-input', next: /: target:ovh2, target:ovh4$/ }, typed({ target: 'ovh1' }), off('ovh3')],
  ['says so if none is up', { next: /no other node/ }, typed({ target: 'ovh1' }), off('ovh2', 'ovh3', 'ovh4')],
  ['refuses a second job to one node', conflict(/already/), otherJob('103-1')],
  ['says if that job is disabled', conflict(/disabled/), otherJob('103-1', { disabled: true })],
  ['says if that job is being removed', conflict(/removed/), otherJob('103-1', { removing: true })],
  ['changes the rate of that job, and keeps its schedule', { sent: [{ rate: 5 }], intent: { schedule: '22:00' } }, otherJob('103-1', { schedule: '22:00' }), typed({ rate: '5' })],
  ['changes it while its target is off', { sent: [{ schedule: '*/30' }] }, otherJob('103-1'), typed({ schedule: '*/30' }), off('ovh4')],
  ['leaves it disabled', { preview: { lines: [/Before/, /stays disabled/] } }, otherJob('103-1', { disabled: true }), typed({ rate: '5' })],
  ['has nothing to do if it has that rate', conflict(/already/), otherJob('103-1', { rate: 5 }), typed({ rate: '5' })],
  ['does not change it while it is being removed', conflict(/removed/), otherJob('103-1', { removing: true }), typed({ rate: '5' })],
  ['sorts the storages', copies('fast', 'local-zfs', 'tank'), storage('fast'), storage('tank'), beside({ mp0: 'tank:subvol-103-disk-2', mp1: 'fast:subvol-103-disk-1' })],
  ['skips a shared disk', copies('local-zfs'), beside({ mp0: 'backups:103/vm-103-disk-1.raw' })],
  ['skips an excluded mount', copies('local-zfs'), beside({ mp0: '/srv,mp=/srv,replicate=0' })],
  ['skips CD drives', copies('local-zfs'), beside({ ide0: 'local:iso/a.iso,media=cdrom', ide1: 'none,media=cdrom' })],
  ['refuses a bind mount', conflict(/bind/), beside({ mp0: '/srv,mp=/srv' })],
  ['refuses a guest with nothing to copy', conflict(/None of its disks/), storage('local-zfs', { shared: true })],
  ['needs the storage on the target', conflict(/ovh4 has no storage/), storage('fast', {}, 'ovh1'), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it on the source', conflict(/ovh1 has no storage/), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it active', { refused: 'unavailable', why: /not active on ovh4/ }, storage('local-zfs', { active: false }, 'ovh4')],
  ['advises moving a disk to ZFS', { ...conflict(/only ZFS/), next: /^move/ }, beside({ mp0: ON_DIR })],
  ['advises deleting an unused one', { next: /unused0: delete/ }, beside({ unused0: ON_DIR })],
  ['names the snapshot that holds one', { next: /delete that snapshot/ }, world({ snapshotVolumes: { 103: [{ key: 'mp0', storage: 'local', volid: ON_DIR, replicate: true, snapshot: 'old' }] } })],
])('replication add %s', (_name, expected, ...given) =>
  expectPlan('replication add', expected, typed({ vmid: '103', target: 'ovh4' }), ...given),
);

test('replication add takes the next number and the schedule of the config', () =>
  expectPlan(
    'replication add',
    {
      sent: [{ id: '103-1', target: 'ovh4', schedule: '*/5' }],
      reserves: ['replication/off/103-1'],
      guards: [/ovh4/, 'replicates:ovh1+ovh4/local-zfs', 'replication-free:103-1'],
      target: { identity: 'BC:24:11:00:01:03' },
      facts: [/local-zfs$/, /103-0 to ovh3$/],
    },
    typed({ vmid: '103', target: 'ovh4' }),
  ));
