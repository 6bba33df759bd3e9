import { expect, test } from 'vitest';
import { isUsableBackup, withLostChunks } from '../../../../src/core/backups/usable-backups.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

test('lost chunks put every backup in doubt that garbage collection does not name', () => {
  const [newer, older] = [backup(103, 1), backup(103, 25)];
  expect([newer, older].map((one) => withLostChunks(one, { foundAt: 1, volids: [newer.volid] }))).toMatchObject([
    { lacksChunks: true },
    { isUnproven: true },
  ]);
  expect([newer, older].map((one) => isUsableBackup(withLostChunks(one, undefined)))).toEqual([true, true]);
});
