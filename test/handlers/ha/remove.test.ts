import { expect, test } from 'vitest';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { calls, managed } from './managed-guests.ts';

test('ha remove takes a guest out of HA without stopping it', async () => {
  const plan = await planOf('ha remove', { vmid: '103' }, managed());
  expect(calls(plan)).toEqual([['DELETE /cluster/ha/resources/ct%3A103', {}]]);
  const { text, file } = goldenPlan('ha remove', plan);
  await expect(text).toMatchFileSnapshot(file);
});
