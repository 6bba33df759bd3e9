import { test } from 'vitest';
import { diskLimitCheck } from '../../../handlers/checks/disk-limit.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';
import { all, disks, guest, storage, unanswered } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { ROOT_DISK, resizeDisk, UNUSED_DISK } from './sample-changes.ts';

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
  ['says nothing of a guest that is not listed', resizeDisk({ vmid: 999 }), NOTHING],
  ['only warns where the storage is not listed', resizeDisk(), [risk('caps-disk', 103, 'has no limit')], disks(103, { rootfs: 'gone:subvol-103-disk-0,size=0T' })],
])('the check disk-limit %s', (_name, ...row) => expectFindings(diskLimitCheck, ...row));
