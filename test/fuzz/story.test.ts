import { expect, test } from 'vitest';
import { tellStory } from '../luck/story.ts';
import { SEED } from '../setup/extent.ts';
import { runs } from './inputs.ts';

/** One story in CI, two in `npm run test:all`, and forty with `npm run fuzz`. */
const STORIES = runs(1 / 25_000);

test.each(Array.from({ length: STORIES }, (_, n) => SEED + n))(
  'the promises hold through the long story of seed %i',
  async (seed) => {
    expect(await tellStory(seed, 30)).toBeGreaterThan(5);
  },
);
