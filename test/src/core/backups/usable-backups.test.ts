import { expect, test } from 'vitest';
import {
  isUsableBackup,
  verificationsToKeep,
  withLostChunks,
  withSharedDamage,
} from '../../../../src/core/backups/usable-backups.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

test('after garbage collection reports lost chunks, a backup counts only once it passes a new verification', () => {
  const [newer, older] = [backup(103, 1), backup(103, 25)];
  expect([newer, older].map((one) => withLostChunks(one, { foundAt: 1, volids: [newer.volid] }))).toMatchObject([
    { lacksChunks: true },
    { isUnproven: true },
  ]);
  expect([newer, older].map((one) => isUsableBackup(withLostChunks(one, undefined)))).toEqual([true, true]);
  const verified = [1, 3].map((verifiedAt) =>
    withLostChunks({ ...newer, verified: 'ok', verifiedAt }, { foundAt: 2, volids: [] }),
  );
  expect(verified.map(isUsableBackup)).toEqual([false, true]);
});

const made = (at: number, verified?: 'ok' | 'failed', verifiedAt?: number) => ({
  ...backup(103, 1),
  at,
  verified,
  verifiedAt,
});

// biome-ignore format: this is a table
test.each([
  ['none has failed', [made(1, 'ok', 2), made(3)], undefined, [1, 3]],
  ['the others were verified before it, or never', [made(1, 'ok', 2), made(3, 'failed', 4), made(5)], undefined, []],
  ['the failed one is deleted', [made(1, 'ok', 2), made(5)], 4, []],
  ['another passed in the same task', [made(1, 'failed', 4), made(2), made(3, 'ok', 4), made(5)], undefined, [3, 5]],
  ['only an old one has passed since', [made(1, 'ok', 6), made(2), made(7)], 4, [1]],
  ['a new one has passed', [made(8), made(6, 'ok', 7), made(5), made(1, 'ok', 2)], 4, [8, 6]],
])('after a failed verification, backups count that have passed since or build on one: %s', (_, list, failedAt, usable) => {
  expect(withSharedDamage(list, undefined, failedAt).filter(isUsableBackup).map(({ at }) => at)).toEqual(usable);
});

const volidAt = (at: number) => `pbs:backup/ct/103/${new Date(at * 1000).toISOString().replace('.000', '')}`;
const onServer: typeof made = (at, ...verification) => ({ ...made(at, ...verification), volid: volidAt(at) });
const failed = (of: number, at: number) => ({ volid: volidAt(of), passed: false, at });
const passed = (of: number, at: number) => ({ ...failed(of, at), passed: true });
const undated = (of: number, at: number) => ({ ...failed(of, at), isUndated: true });
const file = (at: number) => ({ ...made(at), volid: `nas:backup/vzdump-lxc-103-${at}.tar.zst` });

const failedOnServer = (of: number, at: number) => ({ ...failed(of, at), isVerification: true });

test('a failed verification is kept once, with the backups that passed in the same task', () => {
  const listed = [onServer(10, 'failed', 30), onServer(20, 'ok', 30)];
  const kept = verificationsToKeep(listed, []);
  expect(kept).toEqual([failedOnServer(10, 30), passed(20, 30)]);
  expect(verificationsToKeep(listed, kept)).toEqual([]);
});

// biome-ignore format: this is a table
test.each([
  ['a failed verification outlives its backup', [onServer(20), onServer(40)], [failedOnServer(10, 30)], []],
  ['a newer backup that passes ends its doubt', [onServer(40), onServer(60)], [failedOnServer(10, 30), passed(40, 50)], [40, 60]],
  ['so does one that passed in the same verification', [onServer(40)], [failedOnServer(10, 30), passed(20, 30)], [40]],
  ['a failure puts older and newer ones in doubt', [onServer(10, 'ok', 30), onServer(20), onServer(40)], [failed(20, 30)], []],
  ['the doubt outlives the tested one', [onServer(10), onServer(40)], [failed(20, 30)], []],
  ['an earlier pass proves nothing', [onServer(10)], [passed(10, 15), failed(20, 30)], []],
  ['a later test counts, for later backups too', [onServer(10), onServer(40), onServer(60)], [failed(20, 30), passed(40, 50)], [40, 60]],
  ['so does one that began in the second of the failure', [onServer(10), onServer(15)], [failed(20, 30), passed(10, 30), passed(15, 29)], [10]],
  ['so does a later verification', [onServer(20), onServer(40, 'ok', 50), onServer(60)], [failed(20, 30)], [40, 60]],
  ['the pass outlives its backup', [onServer(10), onServer(60)], [failed(20, 30), passed(40, 50)], [60]],
  ['an old one does not vouch for what builds on the failed one', [onServer(10), onServer(60)], [failed(20, 30), passed(10, 50)], [10]],
  ['the failed one is repaired and verified', [onServer(20, 'ok', 50), onServer(25)], [failed(20, 30)], [20, 25]],
  ['a test answers a failed verification', [onServer(10), onServer(20, 'failed', 30), onServer(60)], [passed(20, 50)], [20, 60]],
  ['a failed verification answers a test', [onServer(20, 'failed', 60)], [passed(20, 50)], []],
  ['an undated failure may be as late as the upgrade', [onServer(10, 'ok', 25), onServer(20, 'ok', 25)], [undated(20, 90)], []],
  ['once pruned, it is as old as its backup', [onServer(10, 'ok', 15), onServer(40, 'ok', 50)], [undated(20, 90)], [40]],
  ['another guest has failed', [onServer(10)], [{ ...failed(20, 30), volid: volidAt(20).replace('103', '1030') }], [10]],
  ['another storage has failed', [onServer(10)], [{ ...failed(20, 30), volid: `far-${volidAt(20)}` }], [10]],
  ['archive files share nothing', [file(10), file(20)], [{ ...failed(20, 30), volid: file(20).volid }], [10]],
])('tests and restores count like verifications: %s', (_, list, results, usable) => {
  expect(withSharedDamage(list, undefined, undefined, results).filter(isUsableBackup).map(({ at }) => at)).toEqual(usable);
});

test.each([
  ['answers a failure', onServer(40, 'ok', 50), [failed(20, 30)], [passed(40, 50)]],
  ['is of the failed backup', onServer(20, 'ok', 60), [failed(20, 30), passed(40, 50)], [passed(20, 60)]],
  ['is too early', onServer(10, 'ok', 25), [failed(20, 30)], []],
  ['has failed', onServer(40, 'failed', 50), [failed(20, 30)], [failedOnServer(40, 50)]],
  ['is kept already', onServer(10, 'ok', 50), [failed(20, 30), passed(10, 50)], []],
  ['follows another answer', onServer(60, 'ok', 70), [failed(20, 30), passed(40, 50)], []],
])('a verification is kept only if it begins or ends a doubt: it %s', (_, listed, results, kept) => {
  expect(verificationsToKeep([listed], results)).toEqual(kept);
});
