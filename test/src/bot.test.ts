import { expect, test } from 'vitest';
import { openTestWorld } from '../support/fakes/test-world.ts';

test('deliveries are forgotten after a week, when no platform repeats them any more', async () => {
  const world = await openTestWorld();
  expect(await world.store.firstSeen('slack:old', world.clock.now())).toBe(true);
  world.clock.passes(8 * 24 * 3_600_000);
  await world.slack.waitFor(() => world.store.firstSeen('slack:old', world.clock.now()), 'the old one forgotten');
  expect(await world.store.firstSeen('slack:old', world.clock.now())).toBe(false);
});
