import { expect, test } from 'vitest';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import {
  cardStillOffers,
  hasResultEnded,
  lapseOfResult,
  resultsEndedBy,
  standingResultsLike,
  storeLapse,
} from '../../../../src/requests/cards/ended-results.ts';
import { row } from '../../runs/scripted.ts';
import { about, back, drain, lapse, partsWith } from '../drain-results.ts';

// biome-ignore format: this is a table
test.each<[string, RequestRecord, StoredStep[], boolean]>([
  ['has done a step', back(), [row(0, { state: 'failed' }), row(1)], true],
  ['is in a step', back(), [row(0, { state: 'intent' })], true],
  ['has a step in doubt', back(), [row(0, { state: 'in-doubt' })], true],
  ['was undone', back(), [row(0, { state: 'undone' }), row(1000, { name: 'undo:a:0' })], false],
  ['began before the drain ended', back({ startedAt: 99 }), [row(0)], false],
  ['has not begun', back({ startedAt: undefined }), [row(0)], false],
  ['is of another node', back({}, about('ovh2')), [row(0)], false],
  ['is of a guest of that name', back({}, about('ovh1', 'guest')), [row(0)], false],
  ['is in another cluster', back({ cluster: 'lab' }), [row(0)], false],
  ['is another command', back({ command: 'node reboot' }), [row(0)], false],
])('a return that %s', async (_, later, steps, hasEnded) => {
  const parts = partsWith([later], steps);
  expect([await hasResultEnded(drain(), parts), await hasResultEnded(drain({ state: 'failed' }), parts)]).toEqual([hasEnded, false]);
});

test.each([
  [back(), ['drain']],
  [back({ startedAt: undefined }), []],
  [back({}, about('ovh2')), []],
  [back({ command: 'node reboot' }), []],
])('the cards that a run has drawn again: %#', async (run, ids) => {
  const parts = partsWith([drain(), drain({ id: 'failed', state: 'failed' }), back({ state: 'done' })]);
  expect(await resultsEndedBy(run, parts)).toEqual(ids);
});

test.each([
  ['answer/drain', 'b', true],
  ['answer/drain', 'c', false],
  ['notice/drain', 'b', false],
  ['answer/return', 'b', false],
  ['answer/gone', 'b', false],
  ['answer/bare', 'b', false],
  ['answer/unposted', 'b', false],
])('the card of %s still offers %s: %s', async (notice, ref, isOffered) => {
  const parts = partsWith([drain(), back(), drain({ id: 'bare' }), drain({ id: 'unposted' })]);
  expect(await cardStillOffers({ notice, ref } as never, parts)).toBe(isOffered);
});

test.each([
  [drain({ endedAt: 200 }), ['drain', 'standing']],
  [drain({ state: 'failed' }), ['standing']],
])('the results that stand about a node: %#', async (request, ids) => {
  const later = (id: string, more = {}) => drain({ id, endedAt: 150, ...more });
  const others = [later('standing'), later('failed', { state: 'failed' }), later('lab', { cluster: 'lab' })];
  const parts = partsWith([request, drain({ id: 'ended' }), back({ state: 'done' }), ...others]);
  expect((await standingResultsLike(request, parts)).map(({ id }) => id)).toEqual(ids);
});

test.each([
  [drain(), true],
  [drain({ endedAt: 101 }), false],
  [drain({ state: 'failed' }), false],
  [drain({ command: 'node return' }), false],
  [drain({ command: 'removed' }), false],
])('a lapse that was found at 100 stands on a card: %#', async (request, isShown) => {
  const parts = partsWith([]);
  await storeLapse(request, { lapse: lapse('a'), run: 'drain', at: 100, message: 'm' }, parts.store);
  expect(await lapseOfResult(request, parts)).toEqual(isShown ? lapse('a') : undefined);
});
