import { expect, test } from 'vitest';
import { leavesOnlyDamaged } from '../../../../handlers/backup/losses/lost-backups.ts';
import type { Backup } from '../../../../src/core/cluster/cluster.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

const SOUND = {};
const FAILED = { verified: 'failed' } as const;
const FOREIGN = { owner: 'another-cluster' } as const;

test.each<[string, boolean, Partial<Backup>[], Partial<Backup>[]]>([
  ['deletes the only sound one', true, [FAILED, { isUnproven: true }], [SOUND]],
  ['deletes it together with a damaged one', true, [FAILED], [FAILED, SOUND]],
  ['keeps a damaged one, and a sound one of another cluster', true, [FAILED, FOREIGN], [SOUND]],
  ['keeps a damaged one, and a sound one of unknown owner', true, [FAILED, { owner: 'unknown' }], [SOUND]],
  ['keeps a sound one beside a damaged one', false, [FAILED, SOUND], [SOUND]],
  ['deletes only damaged ones', false, [FAILED], [FAILED, FAILED]],
  ['deletes only another cluster’s', false, [FAILED], [FOREIGN]],
  ['keeps nothing but the new backup', false, [], [SOUND, SOUND]],
])('pruning that %s leaves only damaged backups: %s', (_, isSo, kept, deleted) => {
  const all = [...kept, ...deleted].map((marks, index) => backup(103, 24 * index, marks));
  const lost = all.slice(kept.length);
  expect(leavesOnlyDamaged(all, lost, new Set(lost))).toBe(isSo);
});
