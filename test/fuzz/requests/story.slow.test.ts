import fc from 'fast-check';
import { expect, test } from 'vitest';
import { playStory } from './story.ts';

test('the invariants hold through a short story of random commands and faults', async () => {
  const seed = fc.readConfigureGlobal().seed ?? Date.now() % 1e9;
  expect(await playStory(seed, 10)).toBeGreaterThan(2);
});
