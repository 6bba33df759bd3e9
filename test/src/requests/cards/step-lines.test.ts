import { expect, test } from 'vitest';
import type { StepRecord } from '../../../../src/core/plans/request.ts';
import { begunStepLines, stepWarningLines } from '../../../../src/requests/cards/step-lines.ts';
import { sample } from '../samples.ts';
import { row, two } from './card-cases.ts';

test.each<[StepRecord, string[]]>([
  [row('a', 'pending'), []],
  [row('a', 'intent', { startedAt: 0 }), ['… a']],
  [row('a', 'done', { note: 'OK', startedAt: 1000, endedAt: 10_900 }), ['✓ a (9.9 s)']],
  [row('a', 'done', { startedAt: 1000, endedAt: 11_000 }), ['✓ a (10 s)']],
  [row('a', 'undone', { endedAt: 5 }), ['↩ a: undone']],
  [row('a', 'failed', { note: 'full\nmore' }), ['✗ a: full']],
  [row('a', 'failed', { note: 'shown' }), ['✗ a: failed']],
  [row('a', 'in-doubt', { note: 'silent' }), ['? a: silent']],
  [row('a', 'in-doubt'), ['? a: result unknown']],
])('the line of a step: %#', (record, lines) => expect(begunStepLines([record], 'what is shown')).toEqual(lines));

test.each([
  [40, 10, /^✓/],
  [41, 10, /^1 earlier step,/],
])('steps have 820 characters of room: with %i more, there are %i lines', (more, count, first) => {
  // Each line takes three characters beside its words, so the ten take 780 and what the first has more.
  const steps = Array.from({ length: 10 }, (_, n) => row('x'.repeat(n === 0 ? 75 + more : 75), 'done'));
  const lines = begunStepLines(steps);
  expect([lines.length, lines[0]]).toEqual([count, expect.stringMatching(first)]);
});

test('an early step that is done or undone gives way, and one whose undo failed stays', () => {
  const early = [row('a', 'done'), row('b', 'undone'), row('c', 'undo-failed', { note: 'locked' })];
  const lines = begunStepLines([...early, ...Array.from({ length: 20 }, () => row('z', 'done'))]);
  expect(lines.slice(0, 3)).toEqual([expect.stringMatching(/^2 earlier steps/), '✗ c', '✓ z']);
});

test('of many steps, the last twenty are shown, and the last five that did not end well', () => {
  const states = (n: number) => (n < 6 ? 'failed' : (['done', 'undone'] as const)[n % 2]!);
  const [count, ...lines] = begunStepLines(Array.from({ length: 30 }, (_, n) => row(`${n}`, states(n))));
  expect(count).toMatch(/^5 earlier/);
  expect(lines.map((line) => Number(/\d+/.exec(line)))).toEqual([
    1,
    2,
    3,
    4,
    5,
    ...Array.from({ length: 20 }, (_, n) => n + 10),
  ]);
});

test.each([
  [13, 13, /^w12$/],
  [14, 13, /and 2 more/],
])('of %i warnings, %i lines are shown, with the name of their step', (count, shown, last) => {
  const warnings = Array.from({ length: count }, (_, n) => `w${n}`);
  const lines = stepWarningLines(sample({}, two.plan), [
    row('a', 'undone', { warnings }),
    row('b', 'done', { warnings }),
  ]);
  expect([lines.length, lines[0], lines.at(-1)]).toEqual([shown, 'Warning (b): w0', expect.stringMatching(last)]);
});
