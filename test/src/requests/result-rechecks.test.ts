import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { readStoredLapse, storeLapse } from '../../../src/requests/cards/ended-results.ts';
import { ResultRechecks } from '../../../src/requests/result-rechecks.ts';
import { failed, inTurn, JumpingClock } from '../runs/scripted.ts';
import { back, drain, lapse, partsWith } from './drain-results.ts';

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
