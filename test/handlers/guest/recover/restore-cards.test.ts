import { expect, test } from 'vitest';
import {
  describeChoice,
  failedRestoreCard,
  restoredLines,
  whereaboutsLines,
} from '../../../../handlers/guest/recover/restore-cards.ts';
import { STORAGE_FULL } from '../../../../src/core/backups/restore-room.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { planWith } from '../../../support/commands/scenario.ts';

const recovery = (intent: object) =>
  planWith({
    target: { kind: 'guest', id: '117', name: 'wiki' },
    intent: { from: 'ovh2', to: 'ovh4', backup: 'b', ...intent },
  }) as never;
const runWith = (...steps: object[]) => ({ steps, left: [] }) as never;

test.each([
  [undefined, /^Waiting for ovh2 loses no data/],
  ['failed', /^If the pool can be repaired/],
  ['empty', /^Recovering now goes back/],
])('the plan says whether waiting helps if the lost pool is %s', (lostPool, words) => {
  expect(describeChoice(recovery({ lostPool }))).toMatch(words);
});

// biome-ignore format: this is a table
test.each([
  ['where the old disks are', {}, /^ovh2 keeps the old disks[^\n]*$/],
  ['that HA ignores it', { ignoredInHa: true }, /HA ignores it/],
  ['of no old disks in an empty pool', { lostPool: 'empty' }, /^$/],
  ['how it gets a missing disk back', { lacks: ['mp0'] }, /stays off.*lacks mp0.*once ovh2 is back.*target:ovh2/is],
  ['that this needs a repair of the pool', { lacks: ['mp0'], lostPool: 'failed' }, /pool of ovh2 is repaired/],
  ['of no way back to an empty pool', { lacks: ['mp0'], lostPool: 'empty' }, /^It stays off.*lacks mp0\.$/],
])('the result of a restore says %s', (_, intent, words) => {
  expect(restoredLines(recovery(intent)).map((line) => cardTextAsString(line)).join('\n')).toMatch(words);
});

test.each([
  ['ovh3', 'failed', /still on ovh3, without its disks/],
  ['ovh3', 'undone', /belongs to ovh2 as before/],
  ['ovh3', 'done', /is not restored/],
  [undefined, 'failed', /belongs to ovh2 as before/],
])('where a guest is that HA has moved to %s, if setting it aside is %s', (movedTo, state, words) => {
  expect(whereaboutsLines(recovery({ movedTo }), runWith({ name: 'aside', state }))[0]).toMatch(words);
});

test.each([
  ['for lack of room offers only to try again', STORAGE_FULL, ['Retry 117']],
  ['for another reason offers the older backup too', undefined, ['Older backup of 117', 'Retry 117']],
])('a restore that has failed %s', (_, result, labels) => {
  const run = runWith(
    { name: 'aside', state: 'undone' },
    { name: 'restore', state: 'failed', sent: 1, note: 'x', result },
  );
  expect(failedRestoreCard(recovery({ older: 'a' }), run)?.offers?.map(({ label }) => label)).toEqual(labels);
});
