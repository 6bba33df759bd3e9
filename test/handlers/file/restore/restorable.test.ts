import { test } from 'vitest';
import { refused } from '../../../support/commands/outcomes.ts';
import { expectFileOutcome, LIVE, listingOf, old, type Row, restore, unopened } from '../scenario.ts';

const troubles = (real?: string) => ({
  versions: [LIVE],
  listing: {
    troubles: [
      { from: 'other', why: 'unread' },
      { from: 'old', why: 'a link', real },
    ],
  },
});
test.each<Row>([
  [
    'opens a snapshot that must be mounted',
    { versions: [LIVE], listing: { unopened: [unopened('other', 1), unopened('old', 5)] } },
    { intent: { from: 'old' } },
  ],
  ['names where a link leads', troubles('/real'), refused('bad-input', 'a link', 'use the real path: path:/real')],
  ['says so where that is unknown', troubles(), refused('bad-input', 'a link', 'inside the container')],
  [
    'suggests three names that begin alike',
    {
      typed: { from: 'LIVx' },
      versions: [LIVE, old(), old({ from: 'Liv1' })],
      listing: { unopened: ['liv2', 'liv3', 'liv4'].map((name) => unopened(name, 1)) },
    },
    refused('not-found', 'has no snapshot LIVx', 'mean from:Liv1 or from:liv2 or from:liv3?'),
  ],
  [
    'does not suggest the snapshot that lacks the file',
    {
      versions: [LIVE],
      listing: { unopened: [unopened('old', 5)] },
      nodes: { openVersion: async () => listingOf([LIVE], { unopened: [unopened('old', 5)] }) },
    },
    refused('not-found', 'old', 'lists what there is'),
  ],
])('a restore %s', (_name, ...row) => expectFileOutcome(restore, ...row));
