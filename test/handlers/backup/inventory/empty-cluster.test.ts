import { expect, test } from 'vitest';
import { newestBackupToRestore } from '../../../../handlers/backup/inventory/empty-cluster.ts';
import type { Backup, Guest } from '../../../../src/core/cluster/cluster.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

// biome-ignore format: one case on each line
test.each<[string, Partial<Backup>, boolean]>([
  ['another cluster’s backup of the guest is usable', { owner: 'another-cluster', notes: 'wiki' }, true],
  ['so is one whose owner is unknown', { owner: 'unknown', notes: 'nightly' }, true],
  ['a namesake’s is not', { owner: 'another-cluster', notes: 'shop' }, false],
  ['nor a damaged one', { verified: 'failed' }, false],
  ['nor a stale twin’s', { twin: { maker: 'there', data: 'stale' } }, false],
])('under a free number, %s', (_, traits, isUsable) => {
  expect(newestBackupToRestore({ name: 'wiki' } as Guest, [backup(101, 5, traits)]) !== undefined).toBe(isUsable);
});
