import { expect, test } from 'vitest';
import { createIdentifyThrottler } from '../../../adapters/discord/identify-throttler.ts';
import { recordingClock } from '../../support/fakes/recording-clock.ts';

test('Discord is connected again without waiting for the hours by which the clock was set back', async () => {
  const clock = recordingClock();
  const { waitForIdentify } = createIdentifyThrottler(clock);
  await waitForIdentify(0, new AbortController().signal);
  clock.at -= 7_200_000;
  await waitForIdentify(0, new AbortController().signal);
  expect(clock.waitedMs).toBeLessThan(60_000);
});
