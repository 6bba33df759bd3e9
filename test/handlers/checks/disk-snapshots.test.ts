import { test } from 'vitest';
import { diskSnapshotsCheck } from '../../../handlers/checks/disk-snapshots.ts';
import { inSnapshots, off, unanswered } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { attachDisk, moveDisk, ROOT_DISK, removeDisk, UNUSED_DISK } from './sample-changes.ts';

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
