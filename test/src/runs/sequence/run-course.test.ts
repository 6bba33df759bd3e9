import { expect, test } from 'vitest';
import { describeDoubts } from '../../../../src/runs/sequence/run-course.ts';
import { note, row } from '../scripted.ts';

test('the note of a run names each step whose result is unknown', () => {
  const doubts = ['first', 'second'].map((name, n) => ({ planned: note(name), row: row(n) }));
  expect(describeDoubts(doubts)).toBe('it is unknown whether "first", "second" took effect');
});
