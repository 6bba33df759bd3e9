import { test } from 'vitest';
import { failoverEndsCheck } from '../../../../handlers/checks/failover-ends.ts';
import { newerDataCheck } from '../../../../handlers/checks/newer-data.ts';
import { oldDisksCheck } from '../../../../handlers/checks/old-disks.ts';
import { secondCopyCheck } from '../../../../handlers/checks/second-copy.ts';
import { fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';
import { create, move, ROOT_DISK, recover, replace, replication, rollback } from '../sample-changes.ts';
import { action, expectFindings, guard, NOTHING, type Row, refused, risk } from '../findings.ts';
import {
  aboutCluster,
  all,
  disks,
  guest,
  itsJob,
  node,
  off,
  ruled,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

const run = replication();
const remove = replication({ how: 'remove', does: ['deletes', 'ends-failover'] });
const add = replication({ how: 'add', job: '103-1', target: 'ovh2' });
const runsOn = (name: string, vmid = 103) => world({ copies: { [name]: [vmid] } });
const NO_COPY = [guard('no-second-copy:ovh3')];

// biome-ignore format: this is a table
test.each<Row>([
  ['records that the target has no card of the guest', run, NO_COPY],
  ['refuses where the guest runs on the target too', run, refused('conflict', 'second copy of CT 103', 'runs on ovh3'), runsOn('ovh3')],
  ['refuses to delete the disks of that copy', remove, refused('conflict', 'runs on ovh3'), runsOn('ovh3')],
  ['looks at the other end of a job that has not turned round', run, refused('conflict', 'runs on ovh4'), itsJob({ source: 'ovh4', target: 'ovh1' }), runsOn('ovh4')],
  ['does not mind another guest there', run, NO_COPY, runsOn('ovh3', 110)],
  ['calls a guest that is being moved no second copy', run, refused('conflict', 'is being moved'), runsOn('ovh3'), guest(103, { lock: 'migrate' })],
  ['refuses while the target is off', run, refused('unavailable', 'ovh3 is unreachable', '"nodes":["ovh3"]'), off('ovh3')],
  ['lets a job be removed whose target is off', remove, NOTHING, off('ovh3')],
  ['refuses where the target does not answer', remove, refused('unavailable', /^Not done/, 'cannot be checked: timeout'), unanswered('vmidsWithInterfacesOn')],
  ['refuses a container without a card', run, refused('conflict', 'no network card', 'lxc-info -n 103'), guest(103, { networks: [] })],
  ['needs no card where the target has booted since the guest started here', run, NO_COPY, guest(103, { networks: [], uptime: 61 }), node('ovh3', { uptime: 60 })],
  ['needs one where the target has been up as long', run, refused('conflict', 'no network card'), guest(103, { networks: [], uptime: 60 }), node('ovh3', { uptime: 60 })],
  ['refuses a VM without a card', run, refused('conflict', 'qemu-server/103.pid'), guest(103, { networks: [], type: 'qemu' })],
  ['does not take unread cards for some', run, refused('unavailable', 'No route'), off('ovh1')],
  ['leaves a new job to the check of old disks', add, NOTHING, runsOn('ovh2')],
])('the check second-copy %s', (_name, ...row) => expectFindings(secondCopyCheck, ...row));

const [state] = fourNodes().states;
const lastSync = (at: number) => world({ states: [{ ...state!, lastSync: at }] });
const paused = all(lastSync(1), itsJob({ disabled: true }), world({ disksOn: { 103: ['ovh3'] } }));
const byHa = move({ target: undefined });
const inPlace = replace({ vmid: 103 });
const loses = (code: string, ...words: string[]) => [
  risk(code, 103, ...words),
  action('replication.remove', 'disruptive', 103),
];

// biome-ignore format: this is a table
test.each<Row>([
  ['trusts a job that has run', run, NOTHING, lastSync(1)],
  ['warns before the first run after a failover', run, loses('overwrites-target', 'ovh3 may have', 'replication 103-0 has not run from ovh1', 'This deletes')],
  ['warns before that job is enabled', replication({ how: 'enable' }), loses('overwrites-target')],
  ['warns before it is removed', remove, loses('deletes-lost-changes')],
  ['does not take an unread state for a run', run, loses('overwrites-target', 'ovh1 does not tell'), unanswered('replicationState')],
  ['does not take a target that is off for an empty one', run, loses('overwrites-target'), world({ disksOn: { 103: ['ovh1'] } }), off('ovh3')],
  ['warns of a paused job whose target alone has a disk', run, loses('overwrites-target', 'is paused'), paused],
  ['does not warn for another job of the guest', replication({ job: '103-1' }), NOTHING],
  ['names no job where the plan has other guests too', run, loses('overwrites-target', 'its replication has not run'), aboutCluster],
  ['refuses a move to that node', move({ target: 'ovh3' }), refused('conflict', 'A move there deletes', 'from ovh3')],
  ['lets it move elsewhere', move(), NOTHING],
  ['warns where HA may choose that node', byHa, loses('overwrites-target', 'If HA moves the guest there'), underHa(103)],
  ['refuses where HA prefers it', byHa, refused('conflict', 'A move there'), ruled(103, { ovh1: 3, ovh3: 2, ovh2: 1 })],
  ['lets HA move it where that prefers another', byHa, NOTHING, ruled(103, { ovh2: 2, ovh3: 1 })],
  ['refuses where the preferred node is in maintenance', byHa, refused('conflict', 'A move there'), ruled(103, { ovh2: 2, ovh3: 1 }), node('ovh2', { hastate: 'maintenance' })],
  ['warns before a rollback', rollback(), loses('deletes-lost-changes', 'The next replication')],
  ['warns before a restore in place', inPlace, loses('deletes-lost-changes', 'The next replication')],
  ['lets a guest be restored whose job was paused for a lost disk', inPlace, NOTHING, paused],
  ['names two targets in one danger', rollback(), loses('deletes-lost-changes', 'ovh3 may have', 'ovh4 may have'), world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] })],
  ['leaves a guest to its recovery', [recover(), run], NOTHING],
])('the check newer-data %s', (_name, changes, finds, ...given) =>
  expectFindings(newerDataCheck, changes, finds, lastSync(0), ...given),
);

const left = (vmid: number, on = 'local-zfs') =>
  world({
    contents: {
      [`ovh2/${on}`]: [
        { volid: `${on}:subvol-${vmid}-disk-4`, content: 'rootdir', vmid, size: 1, at: 0, protected: false },
      ],
    },
  });
const addFor150 = replication({ how: 'add', vmid: 150, job: '150-0', target: 'ovh2' });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a target that has only disks of others', add, NOTHING, left(104)],
  ['refuses one that has a disk with the number', add, refused('conflict', 'ovh2 already has local-zfs:subvol-103-disk-4'), left(103)],
  ['lets a job be renewed', [replication({ how: 'remove', job: '103-1' }), add], NOTHING, left(103)],
  ['refuses although another job is removed', [remove, add], refused('conflict', 'already has'), left(103)],
  ['does not look on a storage whose disk is left out', add, NOTHING, storage('tank'), left(103, 'tank'), disks(103, { rootfs: ROOT_DISK, mp0: 'tank:subvol-103-disk-1,replicate=0' })],
  ['does not take an unread storage for an empty one', add, refused('unavailable', 'timeout'), unanswered('contents')],
])('the check old-disks %s', (_name, ...row) => expectFindings(oldDisksCheck, ...row));

test('the check old-disks goes by the storages of a guest that is yet to be made', () =>
  expectFindings(
    oldDisksCheck,
    [create({ vmid: 151 }), create({ given: { rootfs: 'tank:8' } }), addFor150],
    refused('conflict', 'tank:subvol-150-disk-4'),
    storage('tank'),
    left(150, 'tank'),
  ));

const LIKE_LEAVING_HA = [action('ha.remove', 'disruptive', 103)];

test.each<Row>([
  ['counts the removal of a job as leaving HA', remove, LIKE_LEAVING_HA],
  ['does not for a guest without HA', remove, NOTHING, world({ services: [] })],
  ['does not for one that HA ignores', remove, NOTHING, underHa(103, { requested: 'ignored' })],
  ['does not where the plan adds another job', [remove, add], NOTHING],
  ['does where that job is of another guest', [remove, addFor150], LIKE_LEAVING_HA],
  ['lets one person pause a job', replication({ how: 'disable', does: ['ends-failover', 'keeps-data'] }), NOTHING],
])('the check failover-ends %s', (_name, changes, finds, ...given) =>
  expectFindings(failoverEndsCheck, changes, finds, underHa(103), ...given),
);
