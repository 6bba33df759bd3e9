import { expect, test } from 'vitest';
import { ordersOfAlerts } from '../../../src/incidents/keep-off-orders.ts';
import { OutageCards } from './outage-cards.ts';

test('a node with lost changes must stay off although its alert is silenced', () => {
  const alerts = [...new OutageCards().failsOver().alerts.values()];
  const { keepOff } = ordersOfAlerts(alerts.map((alert) => ({ ...alert, heldFor: 'silenced' })));
  expect(keepOff).toMatchObject([{ node: 'ovh2', isSoon: false }]);
});
