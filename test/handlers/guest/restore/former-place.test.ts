import { expect, test } from 'vitest';
import { withFormerPlace } from '../../../../handlers/guest/restore/former-place.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { contextOf, scenarioWith, world } from '../../../support/commands/scenario.ts';

const gone: Guest = { vmid: 150, type: 'lxc', name: 'old', node: 'ovh1', status: 'unknown', tags: [], template: false };
const destroyed = (createdAt: number, parts: object = {}) =>
  ({ createdAt, plan: { target: { vmid: 150, name: 'old', node: 'ovh3', pool: 'data', ...parts } } }) as RequestRecord;

test.each([
  ['gets its node and pool', [destroyed(1)], ['ovh3', 'data']],
  ['gets those of its last destroy', [destroyed(1), destroyed(2, { pool: undefined })], ['ovh3', undefined]],
  ['gets no pool that was removed', [destroyed(1, { pool: 'lab' })], ['ovh3', undefined]],
  ['gets no node that was removed', [destroyed(1, { node: 'ovh9' })], ['ovh1', 'data']],
  ['gets nothing of another guest with its number', [destroyed(1, { name: 'other' })], ['ovh1', undefined]],
  ['gets nothing of another guest with its name', [destroyed(1, { vmid: 151 })], ['ovh1', undefined]],
])('a destroyed guest %s', async (_name, destroys, expected) => {
  const context = contextOf(scenarioWith(world({ pools: ['data'] })));
  const records = { ...context.records, requests: async () => destroys };
  const { node, pool } = await withFormerPlace(gone, { ...context, records });
  expect([node, pool]).toEqual(expected);
});
