import fc from 'fast-check';
import { expect, test } from 'vitest';
import { playStory } from './story.ts';

// This plays random commands and faults, and checks the simulator's state after each command. Between two steps, a
// node may fail, a backup may start, or a colleague may change a guest. Commands come from their `examples`, so new
// ones are included automatically. A quarter of the requests are for several guests, a set time or a mount.

test('the invariants hold through a short story of random commands and faults', async () => {
  const seed = fc.readConfigureGlobal().seed ?? Date.now() % 1e9;
  expect(await playStory(seed, 10)).toBeGreaterThan(2);
});
