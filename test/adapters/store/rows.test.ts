import { expect, test } from 'vitest';
import { fromStep, toMessage, toStep } from '../../../adapters/store/rows.ts';
import { withoutPlanFile } from '../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';

test.each([
  ['done', { note: 'OK', warnings: ['a', 'b'] }],
  ['failed', { note: 'OK\nWARN: a\nWARN: b' }],
] as const)('a step that is %s keeps note and warnings apart, in the column that all releases write', (state, told) => {
  const step = { request: 'r1', n: 0, name: 'start', says: 'Starting', sent: 1, ours: true, state, ...told };
  expect(fromStep(step).note).toBe('OK\nWARN: a\nWARN: b');
  expect(toStep(fromStep(step))).toEqual(step);
});

test('a card that 0.4.0 stored stops pointing to a file that did not arrive', () => {
  const stored = { lines: ['Read it in plan.txt, or with show'], files: [{ name: 'plan.txt' }], wholePlan: {} };
  const { card } = toMessage({ place_json: '{}', card_json: JSON.stringify(stored) } as never);
  expect(card.lines?.map(cardTextAsString)).toEqual(stored.lines);
  expect(withoutPlanFile(card).lines?.map(cardTextAsString)).toEqual(['Read it with show']);
});
