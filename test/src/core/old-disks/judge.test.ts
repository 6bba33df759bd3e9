import { expect, test } from 'vitest';
import {
  type GuestlessDiskEvidence,
  judgeOldDisk,
  type KeptDiskEvidence,
  mayOfferDeletion,
  type OldDiskData,
} from '../../../../src/core/old-disks/judge.ts';

const volid = 'tank:subvol-103-disk-1';
const aside = { vmid: 103, type: 'lxc' as const, name: 'db', until: 900, isNumberHeld: false };
const kept: KeptDiskEvidence = { volid, aside, contents: { since: 400, unsaved: [] }, otherCopy: 'guest' };
const guestless: GuestlessDiskEvidence = { volid, vmid: 103, wasDestroyed: false, lastBackup: 400 };
const held = { ...aside, isNumberHeld: true };
const saved = { ...kept, contents: { since: 900, unsaved: [] } };
const arrived = { ...kept, contents: { ...saved.contents, hasGoneOn: true } };
const neverUsed = { ...kept, contents: { since: 400, unsaved: [volid], isNeverUsed: true } };
const twin = { ...kept, contents: { unsaved: [], mayBeStandby: true } };
const stalled = { ...kept, contents: { unsaved: [], olderStandbyAt: 300 } };
const HOURS = { kind: 'last-hours', since: 400 } as const;
const ONLY = { kind: 'only-copy' } as const;
const UNKNOWN = { kind: 'unknown' } as const;

test.each<[string, KeptDiskEvidence | GuestlessDiskEvidence, OldDiskData, boolean]>([
  ['a kept disk that the backup holds', kept, HOURS, true],
  ['one beside a disk without a backup', { ...kept, contents: { since: 400, unsaved: ['x:y'] } }, HOURS, true],
  ['one that the backup leaves out', { ...kept, contents: { since: 400, unsaved: [volid] } }, ONLY, false],
  ['one whose backup has no known time', { ...kept, contents: { unsaved: [] } }, { ...HOURS, since: undefined }, true],
  ['one of which nothing is recorded', { ...kept, contents: undefined }, UNKNOWN, false],
  ['one whose restore has not ended', { ...kept, aside: { ...aside, isNumberHeld: true } }, UNKNOWN, false],
  ['one of a destroyed guest with backups', { ...kept, otherCopy: 'backup' }, HOURS, true],
  ['one of a destroyed guest without backups', { ...kept, otherCopy: 'none' }, ONLY, false],
  ['one of a destroyed guest whose backups are unread', { ...kept, otherCopy: 'unknown' }, UNKNOWN, false],
  ['one whose guest has not run since', { ...kept, goneOn: 'no' }, { kind: 'newest', since: 400 }, false],
  ['one whose guest may not have', { ...kept, goneOn: 'unknown' }, { kind: 'maybe-newest', since: 400 }, false],
  ['one that was backed up after the shutdown', saved, { kind: 'saved' }, true],
  ['such a disk of a guest that has arrived nowhere', { ...saved, aside: held }, UNKNOWN, false],
  ['such a disk of a guest that has arrived', { ...arrived, aside: held }, { kind: 'saved' }, true],
  ['one that this backup leaves out', { ...saved, contents: { since: 900, unsaved: [volid] } }, ONLY, false],
  ['one on which its guest never ran', neverUsed, { kind: 'never-used' }, true],
  [
    'one that its guest has left without a start since its restore',
    { ...kept, neverRan: true },
    { kind: 'never-used' },
    true,
  ],
  ['one beside it that no backup holds', { ...kept, contents: { unsaved: [volid] }, neverRan: true }, ONLY, false],
  [
    'a disk that was never used, once nothing else is left of its guest',
    { ...neverUsed, otherCopy: 'none' },
    ONLY,
    false,
  ],
  ['a twin’s that a ZFS job may have written to', { ...twin, usedAt: [] }, UNKNOWN, false],
  ['such a disk whose tasks are unread', twin, UNKNOWN, false],
  ['such a disk that first ran after the outage', { ...twin, usedAt: [950] }, UNKNOWN, false],
  ['such a disk that was once restored or started there', { ...twin, usedAt: [100] }, UNKNOWN, false],
  ['a stalled standby’s', { ...stalled, usedAt: [100] }, { kind: 'older-standby', at: 300 }, true],
  ['such a disk that has run since its last copy', { ...stalled, usedAt: [350] }, { ...HOURS, since: undefined }, true],
  ['such a disk that may have', stalled, UNKNOWN, false],
  ['a disk of a guest that was destroyed', { ...guestless, wasDestroyed: true }, { kind: 'leftover' }, true],
  ['a disk whose number is merely free', guestless, { kind: 'maybe-newer', since: 400 }, false],
  ['such a disk without any backup', { ...guestless, lastBackup: 'none' }, ONLY, false],
  ['such a disk while backups are unread', { ...guestless, lastBackup: 'unknown' }, UNKNOWN, false],
])('%s is judged by what else has its data', (_, evidence, holds, isOffered) => {
  const disk = judgeOldDisk(evidence);
  expect([disk.holds, mayOfferDeletion([disk])]).toEqual([holds, isOffered]);
});

test('a kept disk says whose it was, and from when', () => {
  expect(judgeOldDisk(kept)).toMatchObject({ volid, vmid: 103, name: 'db', until: 900 });
});

test('the data of a standby does not end with the outage', () => {
  expect([stalled, twin].map((one) => judgeOldDisk({ ...one, usedAt: [] }).until)).toEqual([300, undefined]);
});

test('the other disks of a config stay with its only copy', () => {
  expect(mayOfferDeletion([judgeOldDisk(kept), judgeOldDisk({ ...kept, otherCopy: 'none' })])).toBe(false);
});
