import { expect, test } from 'vitest';
import { isUsableBackup, withLostChunks, withSharedDamage } from '../../../../src/core/backups/usable-backups.ts';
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
