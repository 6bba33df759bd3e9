import { expect, test } from 'vitest';
import { createIdentifyThrottler } from '../../../adapters/discord/identify-throttler.ts';
import type { Clock } from '../../../src/core/clock.ts';
import { recordingClock } from '../../support/fakes/recording-clock.ts';
import { handClock } from './hand-clock.ts';

test('Discord is connected again without waiting for the hours by which the clock was set back', async () => {
  const clock = recordingClock();
  const { waitForIdentify } = createIdentifyThrottler(clock);
  await waitForIdentify(0, new AbortController().signal);
  clock.at -= 7_200_000;
  await waitForIdentify(0, new AbortController().signal);
  expect(clock.waitedMs).toBeLessThan(60_000);
});

test('new sessions that end at once are begun more and more rarely, so that Discord never takes the token away', async () => {
  const begun: number[] = [];
  let now = 0;
  const clock: Clock = {
    now: () => now,
    wait: async (ms) => {
      now += ms;
    },
  };
  const pauses = createIdentifyThrottler(clock);
  while (now < 86_400_000) {
    await pauses.waitForIdentify(0, new AbortController().signal);
    begun.push(now);
  }
  expect(begun.slice(0, 6)).toEqual([0, 5000, 10_000, 15_000, 20_000, 25_000]);
  expect(begun.length).toBeLessThan(400);
  now += 3_600_000;
  const later = now;
  await pauses.waitForIdentify(0, new AbortController().signal);
  expect(now).toBe(later);
});

test('a session whose connection ended while it waited is not begun', async () => {
  const pauses = createIdentifyThrottler(handClock());
  const gone = new AbortController();
  await pauses.waitForIdentify(0, gone.signal);
  const waiting = pauses.waitForIdentify(0, gone.signal);
  gone.abort();
  await expect(waiting).rejects.toThrow('aborted');
});
