import { test } from 'vitest';
import { disksOfOthersCheck } from '../../../handlers/checks/disks-of-others.ts';
import {
  aboutCluster,
  all,
  disks,
  guest,
  hidden,
  inSnapshots,
  manyGuests,
  off,
  storage,
  unanswered,
  world,
} from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { attachDisk, destroy, ROOT_DISK, removeDisk, replace, start, UNUSED_DISK } from './sample-changes.ts';

const borrower = (parts = {}, volid = ROOT_DISK) => all(guest(190, parts), disks(190, { mp0: `${volid},mp=/mnt` }));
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
  ['does not mind a disk with its number that its config lacks, which stays', destroy(), NOTHING, guest(103, { volumes: [] }), world({ strays: { 103: [ROOT_DISK] } }), borrower()],
  ['says that a guest in reach cannot be read', destroy(), [risk('disk-users-unknown', 103, 'CT 110')], unanswered('guestDetail', 110)],
  // CT 110 is the first guest in reach.
  ['reads the snapshots of 50 guests', destroy(), refused('conflict', 'CT 110'), inSnapshots(110, ROOT_DISK, 'v1'), manyGuests(49)],
  ['reads no snapshots of 51 guests', destroy(), NOTHING, inSnapshots(110, ROOT_DISK, 'v1'), manyGuests(50)],
  ['calls it an attachment also where the plan does more', [attachDisk(), start()], refused('conflict', 'would be attached'), borrower({}, UNUSED_DISK)],
  ['has no doubt where no disk is at stake', destroy(), NOTHING, guest(103, { volumes: [] }), unanswered('guestDetail', 110)],
  ['leaves a guest on a node that is off to another check', destroy(), NOTHING, off('ovh1')],
  ['knows that a disk of that name in another pool is another disk', destroy(), NOTHING, disks(110, { mp0: 'tank:subvol-103-disk-0,mp=/mnt' })],
  ['does not know that where the pool is not listed', destroy(), refused('conflict', 'CT 110'), disks(110, { mp0: 'gone:subvol-103-disk-0,mp=/mnt' })],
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
