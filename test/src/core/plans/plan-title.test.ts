import { expect, test } from 'vitest';
import { titleInSentence } from '../../../../src/core/plans/plan-title.ts';

test('a title keeps a first word in capitals behind a colon', () => {
  expect(titleInSentence({ title: 'DELETE 4 backups: keep 1' })).toBe('DELETE 4 backups: keep 1');
  expect(titleInSentence({ title: 'Stop CT 103' })).toBe('stop CT 103');
});
