import { expect, test } from 'vitest';
import { TaskLogRow } from '../../../../src/core/pve/answers/tasks.ts';

test.each([
  ['UTF-8 that was sent byte by byte', 'GrÃ¼Ã\u009fe â\u0086\u0092', 'Grüße →'],
  ['Latin-1', 'Grüße', 'Grüße'],
  ['text that is decoded already', 'it’s done', 'it’s done'],
])('a log line of %s reads as it was written', (_, sent, written) => {
  expect(TaskLogRow.parse({ n: 1, t: sent }).t).toBe(written);
});
