import fc from 'fast-check';
import { expect, test } from 'vitest';
import { tellStory } from '../luck/story.ts';
import { runs } from './inputs.ts';

/** Two stories in CI, and forty with `npm run fuzz`. */
const STORIES = runs(1 / 25_000);
const first = fc.readConfigureGlobal().seed ?? Date.now() % 1e9;

test.each(Array.from({ length: STORIES }, (_, n) => first + n))(
  'the promises hold through the long story of seed %i',
  async (seed) => {
    expect(await tellStory(seed, 30)).toBeGreaterThan(5);
  },
);
