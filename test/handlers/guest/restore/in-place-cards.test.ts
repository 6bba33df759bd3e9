import { expect, test } from 'vitest';
import { restoreInPlacePreview, restoreInPlaceResult } from '../../../../handlers/guest/restore/in-place-cards.ts';
import type { InPlaceIntent } from '../../../../handlers/guest/restore/intent.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { planWith } from '../../../support/commands/scenario.ts';

const USUAL = { guest: 'CT 103 wiki', node: 'ovh1', vmid: 103, name: 'wiki', backup: 'nas:b', at: 0, start: false };
const planOf = (intent: Partial<InPlaceIntent>) => planWith({ intent: { ...USUAL, ...intent } }) as Plan<InPlaceIntent>;

test.each<[string, Partial<InPlaceIntent>, string]>([
  ['an overwrite leaves HA and the pool', { replaces: true }, 'HA and pool do not change'],
  ['a destroyed guest gets its pool back', { back: true, pool: 'web' }, 'joins its pool web again'],
  ['one whose pool is unknown gets none', { back: true }, 'added to no pool'],
  ['a guest is started', { start: true }, 'will be started'],
  ['a guest stays stopped', {}, 'will stay stopped'],
  ['one that lacks a disk stays off at boot too', { staysOff: true }, 'also at the next boot'],
])('the preview says that %s', (_, intent, words) => {
  expect(JSON.stringify(restoreInPlacePreview(planOf(intent)))).toContain(words);
});

test.each<[string, Partial<InPlaceIntent>, boolean]>([
  ['offers to start a stopped guest', {}, true],
  ['does not suggest that for one which must stay off', { staysOff: true }, false],
])('the result %s', (_, intent, suggestsStart) => {
  const card = JSON.stringify(restoreInPlaceResult(planOf(intent), { id: 'r-1', state: 'done', steps: [], left: [] }));
  expect([card.includes('ct start'), card.includes('still lacks a disk')]).toEqual([suggestsStart, !suggestsStart]);
});
