import { expect, test } from 'vitest';
import { unexplainedPart } from '../../../../handlers/task/history/authors.ts';

const wrote = (from: string | undefined, to: string, at = 15) => ({
  startedAt: at,
  endedAt: at,
  lines: [{ key: 'cores', from, to, isFromUnknown: from === undefined }],
  disks: [],
});

test.each([
  ['no request', [], '2 → 8'],
  ['a request that wrote it', [wrote('2', '8')], undefined],
  ['one that does not know the old value', [wrote(undefined, '8')], undefined],
  ['two requests', [wrote('4', '8', 16), wrote('2', '4')], undefined],
  ['a request after somebody else', [wrote('4', '8')], '2 → 4'],
  ['a request before somebody else', [wrote('2', '4')], '4 → 8'],
  ['a request before the span', [wrote('2', '8', 9)], '2 → 8'],
  ['a request after the span', [wrote('2', '8', 21)], '2 → 8'],
])('of a change from 2 to 8 cores, %s leaves this without an author', (_, requests, left) => {
  const part = unexplainedPart({ key: 'cores', from: '2', to: '8', after: 10, before: 20 }, requests);
  expect(part && `${part.from} → ${part.to}`).toBe(left);
});
