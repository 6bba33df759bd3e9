import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import {
  cardStillOffers,
  hasResultEnded,
  lapseOfResult,
  readStoredLapse,
  resultsEndedBy,
  standingResultsLike,
  storeLapse,
} from '../../../src/requests/cards/ended-results.ts';
import { ResultRechecks } from '../../../src/requests/result-rechecks.ts';
import { failed, inTurn, JumpingClock, row } from '../runs/scripted.ts';
import { sample } from './samples.ts';

/** The result of a drain says that a node may go off. A return ends that, and a later check may find it untrue. */

const about = (id: string, kind: 'node' | 'guest' = 'node') => ({ target: { kind, id, name: id } });
const drain = (more: Partial<RequestRecord> = {}) =>
  sample({ id: 'drain', command: 'node drain', state: 'done', createdAt: 10, endedAt: 100, ...more }, about('ovh1'));
const back = (more: Partial<RequestRecord> = {}, plan = about('ovh1')) =>
  sample({ id: 'return', command: 'node return', state: 'running', startedAt: 100, ...more }, plan);

function partsWith(requests: RequestRecord[], steps: StoredStep[] = [row(0)], recheck?: object) {
  const settings = new Map<string, string>();
  const store = {
    requests: async ({ states, commands }: { states?: string[]; commands?: string[] }) =>
      requests.filter(
        ({ state, command }) => (states?.includes(state) ?? true) && (commands?.includes(command) ?? true),
      ),
    request: async (id: string) => requests.find((request) => request.id === id),
    steps: async () => steps,
    message: async (key: string) =>
      ({
        'card/drain': { card: { actions: [{ ref: 'a' }, { ref: 'b' }] } },
        'card/return': { card: { actions: [{ ref: 'b' }] } },
        'card/bare': { card: {} },
      })[key],
    setting: async (key: string) => settings.get(key),
    saveSetting: async (key: string, value: string) => void settings.set(key, value),
    keptRecords: async () => [{ run: 'gone' }, { run: 'drain' }],
  };
  const commands = {
    'node list': {},
    'node drain': { plan() {}, endedBy: 'node return', recheck },
    'node return': { plan() {} },
  };
  return { store, registry: { commands: new Map(Object.entries(commands)) } } as unknown as Parameters<
    typeof hasResultEnded
  >[1];
}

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

const lapse = (...reasons: string[]) => ({
  reasons,
  card: { title: reasons.join(), tone: 'bad' as const },
  resolved: 'true again',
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

describe('a result is checked again and again', () => {
  // Each post is the number of its message and its title.
  // biome-ignore format: this is a table
  test.each<[string, (object | undefined | Error)[], string[], RequestRecord[]?]>([
    ['and holds', [undefined, undefined], []],
    ['and is untrue twice', [lapse('a'), lapse('a')], ['0 a']],
    ['and is true again', [lapse('a'), undefined, undefined], ['0 a', '0 true again']],
    ['and is untrue once more', [lapse('a'), undefined, lapse('a')], ['0 a', '0 true again', '1 a']],
    ['and is untrue for fewer reasons', [lapse('a', 'b'), lapse('a')], ['0 a,b', '0 a']],
    ['and is untrue for a new reason', [lapse('a'), lapse('a', 'b')], ['0 a', '1 a,b']],
    ['and the cluster stops answering', [lapse('a'), failed('silent')], ['0 a']],
    ['and the check has a bug', [lapse('a'), new TypeError('bug')], ['0 a', 'logged']],
    ['but has been ended by a return', [lapse('a')], [], [drain(), back()]],
    ['but its run has not ended', [lapse('a')], [], [drain({ endedAt: undefined })]],
  ])('%s', async (...[, findings, posts, requests = [drain()]]) => {
    const [clock, keys, posted] = [new JumpingClock(), [] as string[], [] as string[]];
    const show = async (key: string, _place: unknown, { title, mentions }: Card) => {
      if (!keys.includes(key)) keys.push(key);
      posted.push(`${keys.indexOf(key)} ${title}`);
      expect(mentions).toEqual(['alice']);
    };
    const rechecks = new ResultRechecks({
      ...partsWith(requests, undefined, { findLapse: inTurn(findings) }),
      ...{ clock, outbox: { show }, messages: { draw() {} }, log: { error: () => posted.push('logged') } },
      ...{ config: { clusters: {} }, clusters: new Map([['off', { reader: () => ({}) }]]) },
      ...{ people: { identify: () => ({}), removed: new Set() }, planning: { viewFor() {} }, onBroken: (error: Error) => posted.push(`${error}`) },
    } as never);
    for (const _ of findings) {
      // The second tick comes a millisecond too early for another check.
      for (const ms of [14_999, 1]) {
        rechecks.tick();
        await rechecks.settled();
        await clock.wait(ms);
      }
    }
    expect(posted).toEqual(posts);
  });
});

describe('a check of a result that was asked for in Slack', () => {
  function checkerOf(findLapse: () => unknown, more: object = {}) {
    const parts = partsWith([drain()], undefined, { findLapse });
    const [clock, events] = [new JumpingClock(), [] as string[]];
    const rechecks = new ResultRechecks({
      ...{ ...parts, clock, people: { identify: () => ({}), removed: new Set() }, planning: { viewFor() {} } },
      config: { clusters: { off: { alerts: [{ discord: '1', kinds: [], tags: [], pools: [] }] } } },
      clusters: new Map([['off', { reader: () => ({}) }]]),
      outbox: {
        show: (key: string, _place: unknown, { tone, mentions }: Card) => events.push(`${key} ${tone} [${mentions}]`),
      },
      messages: { draw: (id: string) => events.push(`draws ${id}`) },
      ...more,
    } as never);
    async function tickAt(ms: number) {
      clock.elapsedMs = ms;
      rechecks.tick();
      await rechecks.settled();
    }
    return { store: parts.store, clock, events, rechecks, tickAt };
  }

  test('takes back what was found about an earlier run, also where alerts go', async () => {
    const { store, events, tickAt } = checkerOf(() => undefined);
    await storeLapse(drain(), { lapse: lapse('a'), run: 'earlier', at: 1, message: 'm' }, store);
    await tickAt(0);
    expect(events).toEqual(['m/slack:C000OPS good [alice]', 'm/discord:1 good []', 'draws drain']);
    expect(await readStoredLapse(drain(), store)).toBeUndefined();
  });

  test('changes nothing once the cluster has left the config', async () => {
    const { store, events, tickAt } = checkerOf(() => undefined, { clusters: new Map() });
    await storeLapse(drain(), { lapse: lapse('a'), run: 'drain', at: 1, message: 'm' }, store);
    await tickAt(0);
    expect(events).toEqual([]);
  });

  test('is repeated after 15 seconds, also when the clock is set back, but never twice at once', async () => {
    const times: number[] = [];
    const { clock, rechecks, tickAt } = checkerOf(() => void times.push(clock.elapsedMs));
    for (const ms of [0, 14_999, 15_000, 0]) await tickAt(ms);
    clock.elapsedMs = 20_000;
    rechecks.tick();
    await tickAt(40_000);
    expect(times).toEqual([0, 15_000, 0, 40_000]);
  });
});
