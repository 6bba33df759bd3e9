import { expect, test } from 'vitest';
import { asStepResult, judgeKeptBackup, keptBackupIn } from '../../../../src/core/backups/kept-backups.ts';

const volid = 'pbs:backup/vm/200/2027-01-12T09:00:00Z';

test.each([
  ['is still being verified', { protected: false }, { trouble: 'unprotected' }],
  ['is protected', { protected: true, verified: 'ok' }, {}],
  ['is protected, but has failed', { protected: true, verified: 'failed' }, { trouble: 'damaged', lostAt: 5 }],
  ['is not listed', undefined, { trouble: 'gone', lostAt: 5 }],
] as const)('a kept backup that %s is judged so, and is read back from its step', (_, listed, expected) => {
  const kept = judgeKeptBackup({ volid, trouble: 'unprotected' }, listed, 5);
  expect(kept).toEqual({ volid, ...expected });
  expect(keptBackupIn({ result: asStepResult(kept) })).toEqual(kept);
});

test('a lost backup keeps the time of its loss, until it is back', () => {
  const gone = { volid, trouble: 'gone', lostAt: 5 } as const;
  expect(judgeKeptBackup(gone, undefined, 9)).toEqual(gone);
  expect(judgeKeptBackup(gone, { protected: true }, 9)).toEqual({ volid });
});
