import { expect, test } from 'vitest';
import { isUsableBackup, withLostChunks } from '../../../../src/core/backups/usable-backups.ts';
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
