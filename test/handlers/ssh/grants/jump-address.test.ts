import { expect, test } from 'vitest';
import { leftJumpAccessFacts } from '../../../../handlers/ssh/grants/jump-address.ts';
import { contextOf, GUEST, stampIn } from '../scenario.ts';

test('only lasting access via the jump host is said to outlast its guest', async () => {
  const others = [{ cluster: 'other' }, { vmid: 117 }, { jump: undefined }, { until: stampIn(0) }];
  expect(await leftJumpAccessFacts(GUEST, contextOf({ grants: others }))).toEqual([]);
  expect(
    await leftJumpAccessFacts(GUEST, contextOf({ grants: [{}, { user: 'second' }, { person: 'bob' }] })),
  ).toMatchObject([{ value: expect.stringMatching(/^alice, bob:/), stands: 'among-dangers' }]);
});
