import { expect, test } from 'vitest';
import { createIdentifyThrottler } from '../../../adapters/discord/identify-throttler.ts';
import { Timeouts } from '../../../adapters/ssh/timeouts.ts';

function recordingClock() {
  const clock = {
    at: Date.UTC(2027, 0, 13),
    waitedMs: 0,
    now: () => clock.at,
    async wait(ms: number) {
      clock.at += ms;
      clock.waitedMs += ms;
    },
  };
  return clock;
}

test('an SSH timeout during which the clock is set back takes twice its time at most', async () => {
  const clock = recordingClock();
  const fired = new Promise<void>((resolve) => new Timeouts(clock).set(1000, resolve));
  clock.at -= 7_200_000;
  await fired;
  expect(clock.waitedMs).toBe(2000);
});

test('Discord is connected again without waiting for the hours by which the clock was set back', async () => {
  const clock = recordingClock();
  const { waitForIdentify } = createIdentifyThrottler(clock);
  await waitForIdentify(0, new AbortController().signal);
  clock.at -= 7_200_000;
  await waitForIdentify(0, new AbortController().signal);
  expect(clock.waitedMs).toBeLessThan(60_000);
});
