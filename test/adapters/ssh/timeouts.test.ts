import { expect, test } from 'vitest';
import { Timeouts } from '../../../adapters/ssh/timeouts.ts';
import { recordingClock } from '../../support/fakes/recording-clock.ts';

test('an SSH timeout during which the clock is set back takes twice its time at most', async () => {
  const clock = recordingClock();
  const fired = new Promise<void>((resolve) => new Timeouts(clock).set(1000, resolve));
  clock.at -= 7_200_000;
  await fired;
  expect(clock.waitedMs).toBe(2000);
});
