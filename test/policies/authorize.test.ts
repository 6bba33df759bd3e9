import { expect, test } from 'vitest';
import { authorizer } from '../../policies/authorize.ts';
import { actionUid } from '../../policies/entities.ts';

test('an answer is kept for the same call and context, but not for ever', () => {
  const uid = { type: 'Bot', id: 'bascule' };
  const call = { principal: uid, action: actionUid('help'), resource: uid, entities: [] };
  const answer = (count: number, preparsedPolicySetId = 'none') =>
    authorizer({ ...call, preparsedPolicySetId })({ count });
  const first = answer(0);
  expect(answer(1)).not.toBe(first);
  expect(answer(0, 'other')).not.toBe(first);
  expect(answer(0)).toBe(first);
  for (let count = 2; count < 2000; count += 1) answer(count);
  expect(answer(0)).not.toBe(first);
});
