import { expect, test } from 'vitest';
import { diskStorageCheck } from '../../../handlers/checks/disk-storage.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { GIB, job } from '../../support/commands/fake-cluster-reader.ts';
import {
  disks,
  guest,
  itsJob,
  off,
  ruled,
  storage,
  unanswered,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import { caseOf } from './cases.ts';
import { changeGuest } from './danger.ts';
import { action, expectFindings, fact, NOTHING, note, type Row, refused, risk } from './findings.ts';
import { addDisk, attachDisk, moveDisk, ROOT_DISK } from './sample-changes.ts';

/** A new disk has 10 GiB, and the root disk of CT 103 has 8 GiB. That guest is replicated to ovh3. */
const free = (bytes: number | undefined, ...nodes: string[]) => storage('tank', { free: bytes }, ...nodes);
const alone = world({ jobs: [] });
const shared = storage('tank', { type: 'rbd', shared: true });
const inactive = (node: string) => storage('tank', { active: false }, node);
const onTank = { storage: 'tank' };
const add = addDisk(onTank);
const mayEndFailover = { ...onTank, may: { 'ends-failover': ['disk-not-replicated', 'ha-without-disk'] as const } };
const FREE = fact('Free on tank');
const COPIED = [FREE, note('whole disk to ovh3.')];
const LIKE_LEAVING_HA = action('ha.remove', 'disruptive', 103);
const twoTargets = world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] });
const leftOut = { ...onTank, replicate: false };
// biome-ignore format: this is a table
test.each<Row>([
  ['takes a disk that fills the storage exactly', add, [fact('Free on tank: 10 GiB')], alone, free(10 * GIB)],
  ['refuses one that is a byte larger', add, refused('conflict', /free on tank of ovh1\. Next/), free(10 * GIB - 1, 'ovh1')],
  ['takes one that fills the target of the replication exactly', add, COPIED, free(10 * GIB, 'ovh3')],
  ['refuses one that is a byte too large for that target', add, refused('conflict', 'of ovh3, where it is replicated to'), free(10 * GIB - 1, 'ovh3')],
  ['looks at every target', add, refused('conflict', 'of ovh4'), world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] }), free(GIB, 'ovh4')],
  ['does not look at a node that gets no copy', add, COPIED, free(0, 'ovh2')],
  ['does not count a job that is being removed', add, [FREE], itsJob({ removing: true }), free(0, 'ovh3')],
  ['does not count the job of another guest', addDisk({ ...onTank, vmid: 110 }), [FREE], free(0, 'ovh3')],
  ['does not take unknown room for enough', add, [risk('room-unknown', 103), fact('unknown')], alone, free(undefined)],
  ['does not take unknown room on the target for enough', add, [risk('storage-unknown:ovh3', 103, 'tank of ovh3'), ...COPIED], free(undefined, 'ovh3')],
  ['does not take an unknown size for a small one', moveDisk(), [risk('room-unknown', 103), FREE], alone, disks(103, { rootfs: ROOT_DISK })],
  ['moves a disk that fits exactly', moveDisk(), COPIED, free(8 * GIB)],
  ['moves none that is a byte larger', moveDisk(), refused('conflict', '8 GiB do not fit'), free(8 * GIB - 1)],
  ['needs room only for what a root disk holds', moveDisk(), COPIED, free(GIB), guest(103, { disk: GIB })],
  ['needs no room for a disk that exists', attachDisk(onTank), NOTHING, free(0)],
  ['refuses a storage that is not active', add, refused('unavailable', 'tank is not active on ovh1'), inactive('ovh1')],
  ['leaves a guest on a node that is off to another check', add, NOTHING, off('ovh1')],
  ['copies nothing of a shared disk', add, [FREE], shared, inactive('ovh3')],
  ['warns of a disk that is left out', addDisk({ ...onTank, replicate: false }), [risk('disk-not-replicated', 103, 'ovh3'), FREE], free(0, 'ovh3')],
  ['knows that a moved disk stays left out', moveDisk(), [risk('disk-not-replicated', 103), FREE], disks(103, { rootfs: `${ROOT_DISK},size=8G,replicate=0` })],
  ['counts a disk that is left out as the end of failover', attachDisk({ ...mayEndFailover, replicate: false }), [risk('disk-not-replicated', 103), LIKE_LEAVING_HA]],
  ['adds no disk that would break the job', add, refused('conflict', 'tank (lvm) cannot be', 'shared storage, or add replicate:no'), storage('tank', { type: 'lvm' })],
  ['moves no disk so that it breaks the job', moveDisk(), refused('conflict', /shared storage \{/), storage('tank', { type: 'lvm' })],
  ['attaches no disk that would break the job', attachDisk(onTank), refused('conflict', 'Next: add replicate:no'), storage('tank', { type: 'lvm' })],
  ['exchanges no disk so that it breaks the job', attachDisk({ ...onTank, disk: 'rootfs' }), refused('conflict', 'remove its replication first'), storage('tank', { type: 'lvm' })],
  ['takes any storage where there is no job', add, [FREE], alone, storage('tank', { type: 'lvm' })],
  ['warns that an old disk which stays breaks the job', moveDisk(), [risk('old-disk-stops-replication', 103, 'local-zfs'), ...COPIED], storage('local-zfs', { type: 'lvmthin' })],
  ['warns of that also where the new one is shared', moveDisk(), [risk('old-disk-stops-replication', 103), FREE], storage('local-zfs', { type: 'lvmthin' }), shared],
  ['refuses a target on which the storage is not active', add, refused('conflict', 'ovh3, which has no active storage tank', 'ovh1 and ovh3 both have'), inactive('ovh3')],
  ['refuses a target that takes no such disks there', attachDisk(onTank), refused('conflict', 'no active storage', 'add replicate:no'), storage('tank', { content: ['images'] }, 'ovh3')],
  ['says that a target is off', add, [risk('storage-unknown:ovh3', 103), ...COPIED], off('ovh3')],
  ['says that a target does not answer', add, [risk('storage-unknown:ovh3', 103), ...COPIED], unanswered('storages', 'ovh3')],
  ['trusts a replica under HA', add, COPIED, underHa(103)],
  ['names all other nodes for a local disk under HA', add, [risk('ha-without-disk', 103, '[ovh2,ovh3,ovh4]'), FREE], alone, underHa(103)],
  ['names only those of a strict rule', add, [risk('ha-without-disk', 103, '[ovh2]'), FREE], alone, ruled(103, { ovh1: 2, ovh2: 1 }, true)],
  ['names all for a rule that is not strict', add, [risk('ha-without-disk', 103, '[ovh2,ovh3,ovh4]'), FREE], alone, ruled(103, { ovh1: 2, ovh2: 1 })],
  ['says nothing where HA may use its own node only', add, [FREE], alone, ruled(103, { ovh1: 1 }, true)],
  ['trusts a storage that all nodes share', add, [FREE], alone, underHa(103), shared],
  ['names the nodes that lack a shared storage, or are off', add, [risk('ha-without-disk', 103, '[ovh2,ovh4]'), FREE], alone, underHa(103), shared, inactive('ovh2'), off('ovh4')],
  ['ends no failover of a guest that has a local disk already', attachDisk(mayEndFailover), [risk('ha-without-disk', 103)], alone, underHa(103)],
  ['goes by the rule of this guest', add, [risk('ha-without-disk', 103, '[ovh2]'), FREE], alone, ruled(110, { ovh4: 1 }, true), ruled(103, { ovh2: 1 }, true)],
  ['needs no room to exchange a disk', attachDisk({ ...onTank, disk: 'rootfs' }), NOTHING, free(0)],
  ['names both targets of a copy', addDisk(onTank), [FREE, note('to ovh3 and ovh4.')], twoTargets],
  ['names both where the disk is left out', addDisk(leftOut), [risk('disk-not-replicated', 103, 'to ovh3 or ovh4,'), FREE], twoTargets],
  ['names both where the disk would break the jobs', addDisk(onTank), refused('conflict', 'to ovh3 and ovh4,'), twoTargets, storage('tank', { type: 'lvm' })],
  ['does not mind unknown room on the target for a disk that exists', attachDisk(onTank), NOTHING, storage('tank', { free: undefined })],
  ['takes a disk that the guest has yet to get for a replicated one of unknown size', moveDisk({ disk: 'mp7' }), [risk('room-unknown', 103), FREE, note('to ovh3.')]],
  ['tells a target that cannot be read from one with unknown room', addDisk(onTank), [risk('storage-unknown:ovh3', 103, 'ovh3 has storage tank'), FREE, note()], off('ovh3')],
])('the check disk-storage %s', (_name, changes, finds, ...given) =>
  expectFindings(diskStorageCheck, changes, finds, storage('tank'), ...given),
);

test('the check disk-storage ends the failover of a guest whose only local disks are unused, or a CD', () =>
  expectFindings(
    diskStorageCheck,
    attachDisk(mayEndFailover),
    [risk('ha-without-disk', 103), LIKE_LEAVING_HA],
    storage('tank'),
    alone,
    underHa(103),
    storage('pool', { shared: true }),
    disks(103, { rootfs: 'pool:vm-103-disk-0', unused0: ROOT_DISK, ide2: 'local:iso/a.iso,media=cdrom' }),
  ));

test('the check disk-storage ends no failover where one of two disks is local already', () =>
  expectFindings(
    diskStorageCheck,
    attachDisk(mayEndFailover),
    [risk('ha-without-disk', 103)],
    storage('tank'),
    alone,
    underHa(103),
    storage('pool', { shared: true }),
    disks(103, { rootfs: 'pool:vm-103-disk-0', mp1: ROOT_DISK }),
  ));

test('the check disk-storage warns of an old disk that breaks the job beside a new one that is left out', () =>
  expectFindings(
    diskStorageCheck,
    attachDisk({ ...leftOut, disk: 'rootfs' }),
    [risk('old-disk-stops-replication', 103), risk('disk-not-replicated', 103)],
    storage('tank'),
    storage('local-zfs', { type: 'lvmthin' }),
  ));

test('the check disk-storage counts a new disk that is left out as the end of failover', () =>
  expectFindings(
    diskStorageCheck,
    addDisk({ ...leftOut, may: { 'ends-failover': ['disk-not-replicated'] } }),
    [risk('disk-not-replicated', 103), FREE, action('ha.remove', 'disruptive', 103)],
    storage('tank'),
  ));

test.each([
  ['on shared storage ends its failover', 'pool', true],
  ['that cannot start elsewhere anyway stays routine', 'local-zfs', false],
])('a local disk for a guest under HA %s', async (_says, storage, endsFailover) => {
  const world = { ...caseOf('ha remove').world(), jobs: [] };
  for (const [node, storages] of Object.entries(world.storages))
    world.storages[node] = [...storages, { ...storages[0]!, id: 'pool', type: 'rbd', shared: true }];
  changeGuest(world, 103, { volumes: parseGuestSetup({ rootfs: `${storage}:vm-103-disk-0,size=8G` }).volumes });
  const { guests } = await planOf('disk add', { vmid: '103', disk: '5', path: '/new', storage: 'local-zfs' }, world);
  expect(guests?.[0]?.actions.some(({ action }) => action === 'ha.remove')).toBe(endsFailover);
});
