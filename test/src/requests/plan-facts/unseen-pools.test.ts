import { expect, test } from 'vitest';
import type { ChangedGuest } from '../../../../src/core/changes/change.ts';
import { withUnseenPools } from '../../../../src/requests/plan-facts/unseen-pools.ts';
import { failed } from '../../runs/scripted.ts';
import { guest, matching, PLAN } from '../samples.ts';

// biome-ignore format: this is a table
test.each<[string, Partial<ChangedGuest>, string[], string[] | undefined]>([
  ['shows no pool', {}, ['seen', 'hidden'], ['hidden']],
  ['shows none, and all pools can be seen', {}, ['seen'], undefined],
  ['shows its pool', { pool: 'seen' }, ['hidden'], undefined],
  ['is new', { isNew: true }, ['hidden'], undefined],
  ['is in another cluster', { cluster: 'lab' }, ['hidden'], undefined],
])('the pools that a guest may be in, if it %s', async (_, more, pools, mayBeIn) => {
  const reader = { permissions: async () => new Map([['/pool/seen', new Set(['Pool.Audit'])]]) };
  const plan = await withUnseenPools({ ...PLAN, guests: [guest(1, more), guest(2, { pool: 'seen' })] }, pools, reader as never);
  expect(plan.guests?.map((one) => one.mayBeIn)).toEqual([mayBeIn, undefined]);
  expect(plan.observations.map(({ value }) => value)).toEqual(matching(mayBeIn ? [/rules of hidden hold/] : []));
});

test('while the rights cannot be read, only a plan that changes no guest is made, under the rules of every pool', async () => {
  const reader = { permissions: () => Promise.reject(failed('timeout')) };
  const planFor = (...guests: ChangedGuest[]) => withUnseenPools({ ...PLAN, guests }, ['a', 'b'], reader as never);
  const unchanged = guest(1, { isUnchanged: true });

  expect((await planFor(unchanged)).guests).toMatchObject([{ mayBeIn: ['a', 'b'] }]);
  await expect(planFor(unchanged, guest(2))).rejects.toMatchObject({ why: 'timeout' });
});
