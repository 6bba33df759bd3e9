import { expect, test } from 'vitest';
import { actOf } from '../../support/commands/call-command.ts';
import { historyOfStop } from '../approval/sample-history.ts';

test.each([
  ['withdrawn', 'Cancelled: stop CT 117 wiki on ovh2'],
  ['stopping', 'Stopping: stop CT 117 wiki on ovh2'],
  ['closed', 'Closed: stop CT 117 wiki on ovh2'],
  ['already-over', 'Not cancelled, it has already ended: stop CT 117 wiki on ovh2'],
] as const)('a run cancel that ends %s says so', async (outcome, title) => {
  const cancelled: string[] = [];
  const card = await actOf('run cancel', { id: 'r-1' }, await historyOfStop(), async (id) => {
    cancelled.push(id);
    return outcome;
  });
  expect(card.title).toBe(title);
  expect(cancelled).toEqual(['r-1']);
});
