import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED } from '../../support/setup/extent.ts';
import { REMOVAL } from './access-removal.ts';
import { SCENARIOS } from './scheduled-run.ts';
import { playStoryUntil } from './story.ts';

/** A command counts when it has worked for several guests, and a scenario when the request has ended as it should. */
const SAMPLE = [...SCENARIOS, 'several at a set time', 'mount', REMOVAL];
const ALL = [
  ...['start', 'shutdown', 'reboot', 'migrate', 'resize', 'set', 'snapshot', 'backup', 'replication', 'grant'],
  ...['revoke', 'script', 'stopped half way', 'several at once', 'a node at a set time', 'a tag has spread'],
  ...SAMPLE,
];

test.each(Array.from({ length: IS_FULL_RUN ? 3 : 1 }, (_, n) => SEED + n))(
  'the invariants hold for requests for several guests or a set time, with seed %i',
  async (seed) => {
    expect(await playStoryUntil(seed, IS_FULL_RUN ? ALL : SAMPLE), 'what the story never came to').toEqual([]);
  },
);
