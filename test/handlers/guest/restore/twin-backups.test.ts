import { expect, test } from 'vitest';
import { doubtfulTwinFacts, findNewerTwinBackup } from '../../../../handlers/guest/restore/twin-backups.ts';
import type { Backup } from '../../../../src/core/cluster/cluster.ts';
import type { TwinMark } from '../../../../src/core/twins/backup-maker.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

const made = (hoursAgo: number, maker: TwinMark['maker'], data: TwinMark['data'], more: Partial<Backup> = {}) =>
  backup(103, hoursAgo, { twin: { maker, data }, ...more });

// biome-ignore format: one case on each line
test.each<[string, Backup[], number | undefined]>([
  ['the twin’s newest is named', [made(5, 'there', 'current'), made(2, 'there', 'current')], 1],
  ['so is one that either may have made', [made(2, 'unknown', 'unsure')], 0],
  ['a stale one comes last', [made(1, 'here', 'stale'), made(2, 'there', 'current')], 1],
  ['but is named where it is the only one', [made(1, 'here', 'stale')], 0],
  ['a damaged one is not', [made(1, 'there', 'current', { verified: 'failed' })], undefined],
  ['nor the guest’s own, or a namesake’s', [made(1, 'here', 'current'), backup(103, 1, { owner: 'another-cluster' })], undefined],
])('%s', (_, newer, index) => expect(findNewerTwinBackup(newer)).toBe(newer[index ?? -1]));

test('a backup that is or may be a stale twin’s is never restored without a word', () => {
  const labels = (['stale', 'unsure', 'current'] as const).map(
    (data) => doubtfulTwinFacts(made(1, 'there', data))[0]?.label,
  );
  expect(labels).toEqual(['This backup is of a stale copy', 'This backup may be of a stale copy', undefined]);
});
