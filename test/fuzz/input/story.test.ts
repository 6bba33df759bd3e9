import { expect, test } from 'vitest';
import { SEED } from '../../support/setup/extent.ts';
import { playStory } from '../requests/story.ts';
import { runs } from './inputs.ts';

/** One story in CI, two in `npm run test:all`, and forty with `npm run fuzz`. */
const STORIES = runs(1 / 25_000);

test.each(Array.from({ length: STORIES }, (_, n) => SEED + n))(
  'the invariants hold through the long story of seed %i',
  async (seed) => {
    expect(await playStory(seed, 30)).toBeGreaterThan(5);
  },
);
