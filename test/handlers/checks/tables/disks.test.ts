import { test } from 'vitest';
import { diskLimitCheck } from '../../../../handlers/checks/disk-limit.ts';
import { diskSnapshotsCheck } from '../../../../handlers/checks/disk-snapshots.ts';
import { disksOfOthersCheck } from '../../../../handlers/checks/disks-of-others.ts';
import { disksThereCheck } from '../../../../handlers/checks/disks-there.ts';
import { mountPointCheck } from '../../../../handlers/checks/mount-point.ts';
import { protectedDiskCheck } from '../../../../handlers/checks/protected-disk.ts';
import { snapshotsEndCheck } from '../../../../handlers/checks/snapshots-end.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { FileFacts } from '../../../../src/core/node-program/nodes.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import {
  addDisk,
  attachDisk,
  destroy,
  moveDisk,
  ROOT_DISK,
  recover,
  removeDisk,
  replace,
  resizeDisk,
  start,
  UNUSED_DISK,
} from '../sample-changes.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from '../findings.ts';
import {
  aboutCluster,
  all,
  disks,
  failure,
  guest,
  hidden,
  manyGuests,
  off,
  ssh,
  storage,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';

const borrower = (parts = {}, volid = ROOT_DISK) => all(guest(190, parts), disks(190, { mp0: `${volid},mp=/mnt` }));
const inSnapshots = (vmid: number, volid: string, ...names: string[]) =>
  world({
    snapshotVolumes: { [vmid]: names.map((name) => ({ key: 'mp0', snapshot: name, volid, replicate: true })) },
  });
const IN_USE = refused('conflict', ROOT_DISK, 'would be deleted', 'CT 190');
const elsewhere = { node: 'ovh2', status: 'running' };

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a disk go that only its own guest names', destroy(), NOTHING],
  ['keeps a disk that a running guest of its node names', destroy(), IN_USE, borrower({ status: 'running' })],
  ['keeps a local disk that a stopped guest on another node names', destroy(), IN_USE, borrower({ node: 'ovh2' })],
  ['keeps a disk that a template names', destroy(), IN_USE, borrower({ template: true })],
  ['knows that a guest which runs elsewhere has another disk of that name', destroy(), NOTHING, borrower(elsewhere)],
  ['keeps a shared disk that a guest elsewhere runs on', destroy(), IN_USE, borrower(elsewhere), storage('local-zfs', { shared: true })],
  ['does not take a storage that it cannot read for a local one', destroy(), IN_USE, borrower(elsewhere), unanswered('storages', 'ovh1'), unanswered('zfsPools')],
  ['does not name a hidden user', destroy(), refused('conflict', 'of a guest that you may not see'), borrower(), hidden(190)],
  ['names the guest where the plan has others too', destroy(), refused('conflict', /^Not done, because of CT 103/), borrower(), aboutCluster],
  ['judges a restore in place as a deletion', replace(), refused('conflict', 'would be deleted'), borrower({}, 'local-zfs:subvol-110-disk-0')],
  ['keeps an unused disk that another guest names', removeDisk(), refused('conflict', UNUSED_DISK, 'would be deleted'), borrower({}, UNUSED_DISK)],
  ['attaches no disk that another guest names', attachDisk(), refused('conflict', 'would be attached'), borrower({}, UNUSED_DISK)],
  ['looks only at the one disk that is removed', removeDisk(), NOTHING, borrower()],
  ['judges each guest by its own disks', [destroy(), removeDisk({ vmid: 110, volid: 'local-zfs:subvol-110-disk-3' })], IN_USE, borrower()],
  ['does not mind a borrowed disk, which is not deleted', destroy({ vmid: 190 }), NOTHING, borrower(), off('ovh2', 'ovh3')],
  ['looks at all disks with its number where it has none itself', destroy(), IN_USE, guest(103, { volumes: [] }), world({ strays: { 103: [ROOT_DISK] } }), borrower()],
  ['says that the disks with its number cannot be listed', destroy(), [risk('disk-users-unknown', 103, 'do not list them')], guest(103, { volumes: [] }), unanswered('disksOf')],
  ['says that a guest in reach cannot be read', destroy(), [risk('disk-users-unknown', 103, 'CT 110')], unanswered('guestDetail', 110)],
  // CT 110 is the first guest in reach.
  ['reads the snapshots of 50 guests', destroy(), refused('conflict', 'CT 110'), inSnapshots(110, ROOT_DISK, 'v1'), manyGuests(49)],
  ['reads no snapshots of 51 guests', destroy(), NOTHING, inSnapshots(110, ROOT_DISK, 'v1'), manyGuests(50)],
  ['calls it an attachment also where the plan does more', [attachDisk(), start()], refused('conflict', 'would be attached'), borrower({}, UNUSED_DISK)],
  ['has no doubt where no disk is at stake', destroy(), NOTHING, guest(103, { volumes: [] }), unanswered('guestDetail', 110)],
])('the check disks-of-others %s', (_name, ...row) => expectFindings(disksOfOthersCheck, ...row));

test('the check disks-of-others looks everywhere if one of two disks is shared', () =>
  expectFindings(
    disksOfOthersCheck,
    destroy(),
    refused('conflict', 'pool:vm-103-disk-5'),
    storage('pool', { type: 'rbd', shared: true }),
    disks(103, { rootfs: ROOT_DISK, mp0: 'pool:vm-103-disk-5' }),
    borrower(elsewhere, 'pool:vm-103-disk-5'),
  ));

const onlyOn = (...nodes: string[]) => world({ disksOn: { 110: nodes } });
const start110 = start({ vmid: 110 });

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a guest start that has its disks', start110, NOTHING],
  ['refuses where only another node has them', start110, refused('conflict', 'not on ovh1', 'ovh4 has a copy'), onlyOn('ovh4')],
  ['refuses to start a guest whose disks are gone', start110, refused('conflict', 'on no other node'), onlyOn()],
  ['lets such a guest be destroyed', destroy({ vmid: 110 }), NOTHING, onlyOn()],
  ['lets such a guest be restored in place', [replace(), start110], NOTHING, onlyOn()],
  ['does not start it because another guest is destroyed', [start110, destroy()], refused('conflict', 'on no other node'), onlyOn()],
  ['does not destroy it while a copy exists', destroy({ vmid: 110 }), refused('conflict', 'ovh4 has a copy'), onlyOn('ovh4')],
  ['does not destroy it while a node that may have them is off', destroy({ vmid: 110 }), refused('conflict', 'Only ovh4'), onlyOn(), off('ovh4')],
  ['leaves a guest to its recovery', [recover({ vmid: 110 }), start110], NOTHING, onlyOn('ovh3')],
  ['leaves a guest on a node that is off to another check', start110, NOTHING, onlyOn('ovh3'), off('ovh1')],
])('the check disks-there %s', (_name, ...row) => expectFindings(disksThereCheck, ...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a disk go that no snapshot has', removeDisk(), NOTHING, inSnapshots(103, ROOT_DISK, 'a')],
  ['keeps a disk that a snapshot has, and names that once', removeDisk(), refused('conflict', `${UNUSED_DISK}: a. Next`), inSnapshots(103, UNUSED_DISK, 'a', 'a')],
  ['names five snapshots', moveDisk(), [risk('snapshots-stay', 103, 'the old disk (a, b, c, d, e)')], inSnapshots(103, ROOT_DISK, ...'abcde')],
  ['counts the sixth', moveDisk(), [risk('snapshots-stay', 103, '(a, b, c, d, e and 1 more)')], inSnapshots(103, ROOT_DISK, ...'abcdef')],
  ['warns of those of a disk that is replaced', attachDisk({ replaces: ROOT_DISK }), [risk('snapshots-stay', 103, `${ROOT_DISK} (a)`)], inSnapshots(103, ROOT_DISK, 'a')],
  ['does not mind those of the disk that is attached', attachDisk({ replaces: ROOT_DISK }), NOTHING, inSnapshots(103, UNUSED_DISK, 'a')],
  ['does not take unread snapshots for none', removeDisk(), refused('unavailable'), unanswered('snapshotVolumes')],
  ['leaves a guest on a node that is off to another check', removeDisk(), NOTHING, inSnapshots(103, UNUSED_DISK, 'a'), off('ovh1')],
])('the check disk-snapshots %s', (_name, ...row) => expectFindings(diskSnapshotsCheck, ...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing without protection', removeDisk(), NOTHING],
  ['asks for the right to unprotect a container', removeDisk(), [risk('protected', 103), action('ct.unprotect', 'destructive', 103)], guest(103, { protection: true })],
  ['asks for the right to unprotect a VM', removeDisk({ vmid: 200 }), [risk('protected', 200), action('vm.unprotect', 'destructive', 200)], guest(200, { protection: true })],
])('the check protected-disk %s', (_name, ...row) => expectFindings(protectedDiskCheck, ...row));

const unlimited = disks(103, { rootfs: `${ROOT_DISK},size=0T`, mp0: `${UNUSED_DISK},size=0T` });
const unread = all(disks(103, { rootfs: ROOT_DISK }), unanswered('contents'));
const holding = (disk: number) => guest(103, { disk });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a disk with a size', resizeDisk(), NOTHING],
  ['says nothing of a VM', resizeDisk(), NOTHING, unlimited, guest(103, { type: 'qemu' })],
  ['says nothing of a disk that the plan has yet to make', resizeDisk({ disk: 'mp5' }), NOTHING, unlimited],
  ['warns that a disk without a limit is capped', resizeDisk(), [risk('caps-disk', 103, 'has no limit', '10 GiB', 'not known')], unlimited],
  ['caps one that holds a byte less', resizeDisk(), [risk('caps-disk', 103, 'It holds 10')], unlimited, holding(10 * GIB - 1)],
  ['refuses one that holds just that much', resizeDisk(), refused('conflict', 'cannot be capped'), unlimited, holding(10 * GIB)],
  ['does not take 0 bytes for an answer', resizeDisk(), [risk('caps-disk', 103, 'not known')], unlimited, holding(0)],
  ['does not take the use of the root disk for that of another', resizeDisk({ disk: 'mp0' }), [risk('caps-disk', 103, 'not known')], unlimited, holding(20 * GIB)],
  ['caps one on btrfs', resizeDisk(), [risk('caps-disk', 103)], unlimited, storage('local-zfs', { type: 'btrfs' })],
  ['refuses a plain folder, which has no quota', resizeDisk(), refused('conflict', 'is a folder on local-zfs'), unlimited, storage('local-zfs', { type: 'dir' })],
  ['warns where the size is unknown, also in a folder', resizeDisk(), [risk('caps-disk', 103, 'may have no limit')], unread, storage('local-zfs', { type: 'dir' })],
])('the check disk-limit %s', (_name, ...row) => expectFindings(diskLimitCheck, ...row));

const atPath = (facts: Partial<FileFacts>) => ssh({ stat: async () => facts as FileFacts });
const nothingThere = ssh({
  stat: async () => fail('not-found', { what: 'w', why: 'none', next: '', reason: 'no-such-path' }),
});
const mountedAt = (path: string) => disks(103, { rootfs: ROOT_DISK, mp3: `${UNUSED_DISK},mp=${path}` });
const HIDES = refused('conflict', 'Disk mp3 is mounted');
const SYSTEM = [
  '/bin',
  '/etc',
  '/lib',
  '/lib64',
  '/sbin',
  '/usr',
  '/usr/bin',
  '/usr/lib',
  '/usr/sbin',
  '/usr/share',
  '/var',
  '/var/lib',
  '/var/log',
];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a path at which nothing is', addDisk(), NOTHING],
  ['takes an empty folder', addDisk(), NOTHING, atPath({ type: 'directory', entries: 0 })],
  ['refuses a folder with one entry', addDisk(), refused('conflict', 'not empty'), atPath({ type: 'directory', entries: 1 })],
  ['refuses a folder whose entries were not counted', attachDisk(), refused('conflict', 'not empty'), atPath({ type: 'directory' })],
  ['refuses a file', addDisk(), refused('conflict', 'not a folder'), atPath({ type: 'file' })],
  ['refuses the place of another disk', addDisk(), HIDES, mountedAt('/srv/data')],
  ['refuses a folder above another disk, however that is spelled', addDisk(), HIDES, mountedAt('srv//data/db/')],
  ['refuses the place of a disk that is pending', addDisk(), HIDES, guest(103, { next: parseGuestSetup({ mp3: `${UNUSED_DISK},mp=/srv/data` }) })],
  ['takes a folder inside another disk', addDisk(), NOTHING, mountedAt('/srv')],
  ['takes a name that only begins like that of another', addDisk(), NOTHING, mountedAt('/srv/data2')],
  ...SYSTEM.map((path): Row => [`refuses ${path} without a look`, addDisk({ path }), refused('conflict', 'holds the guest’s system')]),
  ...['/var/lib/mysql', '/srv/etc'].map((path): Row => [`takes ${path}`, addDisk({ path }), NOTHING]),
  ['does not take a failed look for an empty folder', addDisk(), [risk('mount-point-unknown', 103, 'timeout')], ssh({ stat: async () => failure('not-found') })],
])('the check mount-point %s', (_name, changes, finds, ...given) =>
  expectFindings(mountPointCheck, changes, finds, nothingThere, ...given),
);

test('the check mount-point says that it cannot look without SSH', () =>
  expectFindings(mountPointCheck, addDisk(), [risk('mount-point-unknown', 103, 'no SSH access to ovh1')]));

const ofType = (type: string, parts = {}) => storage('tank', { type, ...parts });
const onTank = { storage: 'tank' };
const ofVm = { vmid: 200, disk: 'scsi1', storage: 'tank' };
const tpm = moveDisk({ ...ofVm, disk: 'tpmstate0' });
const version = (major: number, minor: number) => world({ version: { major, minor, text: '' } });
const ENDS_FOR_VM = [risk('ends-snapshots', 200)];

test.each<Row>([
  ['says nothing of ZFS', addDisk(), NOTHING],
  ['warns of a disk of a container in a folder', addDisk(onTank), [risk('ends-snapshots', 103, 'mp0', 'tank')]],
  ['says nothing where it has none today either', addDisk(onTank), NOTHING, world({ unable: [103] })],
  ['knows that a VM gets qcow2 in a folder', addDisk(ofVm), NOTHING],
  ['warns of a disk of a VM on plain LVM', moveDisk(ofVm), ENDS_FOR_VM, ofType('lvm')],
  ['knows that LVM with volume chains takes qcow2', moveDisk(ofVm), NOTHING, ofType('lvm', { hasVolumeChains: true })],
  ['lets a qcow2 file be attached', attachDisk({ ...ofVm, volid: 'tank:200/vm-200-disk-1.qcow2' }), NOTHING],
  ['warns of a raw file that is attached', attachDisk({ ...ofVm, volid: 'tank:200/vm-200-disk-1.raw' }), ENDS_FOR_VM],
  ['knows that a TPM state is raw on 8.4', tpm, ENDS_FOR_VM, version(8, 4)],
  ['knows that a TPM state is raw on 9.0', tpm, ENDS_FOR_VM, version(9, 0)],
  ['knows that a TPM state is qcow2 on 9.1', tpm, NOTHING, version(9, 1)],
  ['knows that a TPM state is qcow2 on 10.0', tpm, NOTHING, version(10, 0)],
  ['knows that other disks are qcow2 on 8.4', moveDisk(ofVm), NOTHING, version(8, 4)],
  ['leaves an unknown storage to another check', addDisk({ storage: 'none' }), NOTHING],
  ['says nothing of a guest that is not listed', addDisk({ ...onTank, vmid: 999 }), NOTHING],
  ['knows that a TPM state is qcow2 on 9.2', tpm, NOTHING, version(9, 2)],
])('the check snapshots-end %s', (_name, changes, finds, ...given) =>
  expectFindings(snapshotsEndCheck, changes, finds, ofType('dir'), ...given),
);
