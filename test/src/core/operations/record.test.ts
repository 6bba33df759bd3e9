import { expect, test } from 'vitest';
import type { ProbeAnswer } from '../../../../src/core/cluster/cluster.ts';
import type { ProbedRun } from '../../../../src/core/operations/operation.ts';
import { WRITE_RECORD } from '../../../../src/core/operations/record.ts';
import type { Json, RecordWrite } from '../../../../src/core/plans/plan.ts';

const value = { a: 1, b: 2 };

test.each<[string, Json, object | undefined, ProbeAnswer['state']]>([
  ['is done where this run wrote it', value, { value: { b: 2, a: 1 }, run: 'r-1' }, 'done'],
  ['is already so where another did', value, { value, run: 'r-0' }, 'already'],
  ['is absent with another value', value, { value: { a: 1 }, run: 'r-1' }, 'absent'],
  ['is absent without the record', value, undefined, 'absent'],
  ['is done where the record is to be gone', null, undefined, 'done'],
  ['is absent while that one is there', null, { value, run: 'r-1' }, 'absent'],
])('the probe book %s', async (_says, wanted, kept, state) => {
  const run = { run: 'r-1', store: { keptRecord: async () => kept } } as unknown as ProbedRun;
  const call = { shelf: 'any', key: 'k', value: wanted } as RecordWrite;
  expect((await WRITE_RECORD.probeInRun(run, { kind: 'book', call })).state).toBe(state);
});
