import { expect, test } from 'vitest';
import { forbidsRejoin, isCopyKept, mayHoldChanges } from '../../../../src/core/ha/endangered-copy.ts';

const PLACE = { vmid: 100, node: 'old', nodeIs: 'joined' } as const;

test.each([
  ['kept', 'away', [], ['is safe', 'holds changes']],
  ['to-be-overwritten', 'away', ['replication'], ['holds changes', 'forbids a rejoin']],
  ['unknown', 'joined', ['ha'], ['holds changes']],
  ['overwritten', 'joined', [], []],
  ['in-use', 'joined', [], []],
] as const)('what follows from a copy that is %s on a node that is %s', (state, nodeIs, threats, expected) => {
  const copy = { ...PLACE, nodeIs, state, threats };
  const all = [
    isCopyKept(copy) && 'is safe',
    mayHoldChanges(copy) && 'holds changes',
    forbidsRejoin(copy) && 'forbids a rejoin',
  ];
  expect(all.filter(Boolean)).toEqual(expected);
});
