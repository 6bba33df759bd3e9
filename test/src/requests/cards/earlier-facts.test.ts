import { expect, test } from 'vitest';
import type { Fact } from '../../../../src/core/chat/card.ts';
import { withEarlierFactsPlaced } from '../../../../src/requests/cards/earlier-facts.ts';
import { PLAN } from '../samples.ts';

// biome-ignore format: this is a table
test.each<[string, string, Partial<Fact>]>([
  ['node update', 'Takes', { stands: 'in-summary' }],
  ['node update', 'Restarted by each move', { stands: 'in-summary' }],
  ['node update', 'Packages of ovh1', { stands: 'in-details' }],
  ['node update', 'Takes over', {}],
  ['node update', 'It Takes', {}],
  ['node update', 'All Packages of ovh1', {}],
  ['node drain', 'Takes', {}],
  ['node drain', '103 web', { stands: 'among-guests' }],
  ['node drain', '10 guests', {}],
  ['node drain', 'CT 103 web', {}],
  ['backup add', 'Backup Server', { isInResult: true }],
  ['backup add', 'Not checked', { isInResult: true }],
  ['backup add', 'Backup Server name', {}],
  ['backup add', 'Its Backup Server', {}],
])('in an old plan of %s, the fact %s gets %j', (command, label, more) => {
  const fact = { label, value: 'v' };
  expect(withEarlierFactsPlaced({ ...PLAN, command, observations: [fact] }).observations).toStrictEqual([{ ...fact, ...more }]);
  const newer = { ...PLAN, command, observations: [fact, { ...fact, stands: 'in-details' as const }] };
  expect(withEarlierFactsPlaced(newer)).toBe(newer);
});
