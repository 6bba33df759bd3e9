import { expect, test } from 'vitest';
import { flawOfNewestBackup } from '../../../../src/core/backups/backup-verdict.ts';
import type { Backup, LostChunks, ReadResult } from '../../../../src/core/backups/backups.ts';
import {
  backupClaims,
  describeBackupDamage,
  isUsableBackup,
  mayBeIntactBackup,
  newestUsableBackup,
  verificationsToKeep,
  withSharedDamage,
} from '../../../../src/core/backups/usable-backups.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

/** One guest's backups on a Backup Server, under several failures. Each row says what becomes of every backup, and why. */

const volidAt = (at: number) => `pbs:backup/ct/103/${new Date(at * 1000).toISOString().replace('.000', '')}`;
const made = (at: number, more?: Partial<Backup>): Backup => backup(103, 1, { at, volid: volidAt(at), ...more });
const verified = (at: number, verifiedAt: number) => made(at, { verified: 'ok', verifiedAt });
const damaged = (at: number, verifiedAt: number) => made(at, { verified: 'failed', verifiedAt });
const failed = (of: number, at: number): ReadResult => ({ volid: volidAt(of), passed: false, at });
const passed = (of: number, at: number): ReadResult => ({ ...failed(of, at), passed: true });

const USABLE = 'usable';
const UNPROVEN = 'unproven';
const FAILED = expect.stringContaining('verification failed');
const NOT_UNPACKED = expect.stringContaining('failed to unpack');
const LACKS_CHUNKS = expect.stringContaining('lost some of its data');
const STRANGE = expect.stringContaining('does not know');

function reasonOf(one: Backup): string {
  if (isUsableBackup(one)) return USABLE;
  return describeBackupDamage(one) ?? (one.isUnproven ? UNPROVEN : 'unusable');
}

interface Events {
  readonly results?: readonly ReadResult[];
  readonly lost?: LostChunks;
  /** When a verification failed whose backup is gone. */
  readonly failedAt?: number;
}

// biome-ignore format: this is a table
test.each<[string, Backup[], Events, unknown[]]>([
  ['one that was made between two failures builds on nothing sound', [verified(10, 100), damaged(20, 30), made(40), damaged(50, 70), made(80)], {}, [USABLE, FAILED, UNPROVEN, FAILED, UNPROVEN]],
  ['one that was made after both builds on the sound one', [verified(10, 70), damaged(20, 30), damaged(50, 70), made(80)], {}, [USABLE, FAILED, FAILED, USABLE]],
  ['a verification between two failed ones proves nothing', [damaged(20, 30), verified(40, 45), damaged(50, 70), made(80)], {}, [FAILED, UNPROVEN, FAILED, UNPROVEN]],
  ['nor does a test between two failed ones', [made(20), made(40), made(80)], { results: [failed(20, 30), passed(40, 45), failed(50, 70)] }, [NOT_UNPACKED, UNPROVEN, UNPROVEN]],
  ['nor does a test between a failed test and a failed verification', [made(40), made(80)], { results: [failed(20, 30), passed(40, 45)], failedAt: 70 }, [UNPROVEN, UNPROVEN]],
  ['a test after both does', [made(10), made(40), made(80)], { results: [failed(20, 30), passed(40, 75)], failedAt: 70 }, [UNPROVEN, USABLE, USABLE]],
  ['a failed verification does not clear a failed test', [damaged(20, 50), made(60)], { results: [failed(20, 30)] }, [NOT_UNPACKED, UNPROVEN]],
  ['an earlier test does not clear a failed verification', [made(10), damaged(20, 50)], { results: [passed(10, 15), passed(20, 30)] }, [UNPROVEN, FAILED]],
  ['a test does not clear a result that is not understood', [made(10), made(20, { verified: 'unknown', verifiedAt: 25 })], { results: [passed(20, 30)] }, [USABLE, STRANGE]],
  ['a pruned backup has failed when it was tested, not when it was made', [verified(25, 27), made(40)], { results: [failed(20, 30)] }, [UNPROVEN, UNPROVEN]],
  ['an undated failure of a pruned backup is no pass', [made(40), made(60)], { results: [{ ...failed(20, 90), isUndated: true }] }, [UNPROVEN, UNPROVEN]],
  ['a repaired one vouches for the next', [made(10), verified(20, 50), made(60)], { results: [failed(20, 30)], failedAt: 35 }, [UNPROVEN, USABLE, USABLE]],
  ['lost chunks spare only what has passed since', [verified(10, 60), verified(20, 45), made(30), damaged(35, 55), made(40), made(70)], { results: [passed(40, 65)], lost: { foundAt: 50, volids: [volidAt(10), volidAt(30)] } }, [USABLE, UNPROVEN, LACKS_CHUNKS, FAILED, USABLE, UNPROVEN]],
  ['a sound backup may still be another guest’s, or have no time', [made(0), made(10, { owner: 'earlier-guest' }), made(20)], {}, ['unusable', 'unusable', USABLE]],
])('%s', (_, listed, { results, lost, failedAt }, reasons) => {
  expect(withSharedDamage(listed, lost, failedAt, results).map(reasonOf)).toEqual(reasons);
  expect(withSharedDamage(listed.toReversed(), lost, failedAt, results).map(reasonOf)).toEqual(reasons.toReversed());
});

const unproven = (at: number) => made(at, { isUnproven: true });
const ofEarlierGuest = (one: Backup): Backup => ({ ...one, owner: 'earlier-guest' });

// biome-ignore format: this is a table
test.each<[string, Backup[], number | undefined, string | undefined]>([
  ['only older ones are damaged', [damaged(10, 15), made(30), unproven(20)], 30, undefined],
  ['the newest is damaged, and the one before unproven', [made(10), unproven(20), damaged(30, 35)], 10, 'damaged'],
  ['the newest is unproven, and the one before damaged', [made(10), damaged(20, 25), unproven(30)], 10, 'unproven'],
  ['the newest has failed its own test', [unproven(10), made(20, { isUnproven: true, failedToUnpack: true })], undefined, 'damaged'],
  ['the newer ones are of an earlier guest', [made(10), ofEarlierGuest(made(20)), ofEarlierGuest(damaged(30, 35))], 10, undefined],
])('where %s, it finds the newest usable backup and the flaw of the newest', (_, backups, usableAt, flaw) => {
  expect([newestUsableBackup(backups)?.at, flawOfNewestBackup(backups)]).toEqual([usableAt, flaw]);
});

test.each([
  ['a backup in between has failed too', [failed(20, 30), failed(40, 80)]],
  ['only a backup from before the failure has passed', [failed(20, 30), passed(10, 35)]],
  ['only a newer backup has passed', [failed(20, 30), passed(80, 90)]],
  ['only the first of two failures has an answer', [failed(10, 15), passed(20, 25), failed(40, 50)]],
])('a verification is kept if %s', (_, results) => {
  expect(verificationsToKeep([made(5), verified(60, 70), damaged(65, 70)], results)).toEqual([
    { ...failed(65, 70), isVerification: true },
    passed(60, 70),
  ]);
});

test('no card claims that a backup without the system disk is usable', () => {
  const claims = backupClaims([made(10), undefined, made(20, { missingDisk: 'scsi0' })]);
  expect(claims.map(({ at }) => at)).toEqual([10]);
});

test('a backup that failed to unpack is worth another try, unless the server has found it damaged too', () => {
  const backups = [made(10), damaged(20, 25), made(30, { lacksChunks: true })];
  expect(backups.map((one) => mayBeIntactBackup({ ...one, failedToUnpack: true }))).toEqual([true, false, false]);
});
