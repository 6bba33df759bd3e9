import { expect, test } from 'vitest';
import { doubtfulTwinFacts, findPassedOver } from '../../../../handlers/guest/restore/twin-backups.ts';
import type { Backup } from '../../../../src/core/cluster/cluster.ts';
import type { TwinMark } from '../../../../src/core/twins/backup-maker.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

const made = (hoursAgo: number, maker: TwinMark['maker'], data: TwinMark['data'], more: Partial<Backup> = {}) =>
  backup(103, hoursAgo, { twin: { maker, data }, ...more });

// biome-ignore format: one case on each line
test.each<[string, Backup[], number[]]>([
  ['the twin’s newest is named', [made(5, 'there', 'current'), made(2, 'there', 'current')], [1]],
  ['so is one that either may have made', [made(2, 'unknown', 'unsure')], [0]],
  ['a stale one does not hide one with current data', [made(1, 'here', 'stale'), made(2, 'here', 'stale'), made(3, 'there', 'current')], [0, 2]],
  ['nor does that of an accepted twin', [backup(103, 1, { twin: { maker: 'there', data: 'current', apartFrom: ['prod'] } }), made(3, 'there', 'current')], [0, 1]],
  ['a damaged one is not named', [made(1, 'there', 'current', { verified: 'failed' })], []],
  ['without a record of twins, the MAC address decides', [backup(103, 1), backup(103, 2, { notes: 'same MAC' })], [1]],
])('%s', async (_, newer, indexes) => {
  const found = await findPassedOver(newer, 'prod', async ({ notes }) => notes === 'same MAC');
  expect(found).toEqual(indexes.map((index) => newer[index]));
});

test('a backup that is or may be a stale twin’s is never restored without a word', () => {
  const labels = (['stale', 'unsure', 'current'] as const).map(
    (data) => doubtfulTwinFacts(made(1, 'there', data))[0]?.label,
  );
  expect(labels).toEqual(['This backup is of a stale copy', 'This backup may be of a stale copy', undefined]);
});
