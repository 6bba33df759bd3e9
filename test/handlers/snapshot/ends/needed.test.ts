import { expect, test } from 'vitest';
import { findRequestNeeding } from '../../../../handlers/snapshot/ends/needed.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';

test.each([
  ['a rollback to it', 103, { snapshot: 'before' }, true],
  ['a file from it', 103, { from: 'before' }, true],
  ['a file from a time that stood for it', 103, { from: 'yesterday', chosen: 'before' }, true],
  ['a rollback to another', 103, { snapshot: 'older' }, false],
  ['a rollback of another guest', 104, { snapshot: 'before' }, false],
])('whether %s needs a snapshot', (_, vmid, intent, isNeeded) => {
  const request = { plan: { target: { vmid }, intent } } as unknown as RequestRecord;
  expect(findRequestNeeding({ vmid: 103, name: 'before' }, [request])).toBe(isNeeded ? request : undefined);
});
