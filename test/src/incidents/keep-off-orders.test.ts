import { expect, test } from 'vitest';
import { ordersOfAlerts } from '../../../src/incidents/keep-off-orders.ts';
import { die } from '../monitoring/node-timelines.ts';
import { afterFailover, DISABLED, OutageCards, PREFERS_HOME } from './outage-cards.ts';

test('a node with lost changes must stay off although its alert is silenced', () => {
  const alerts = [...new OutageCards().failsOver().alerts.values()];
  const { keepOff } = ordersOfAlerts(alerts.map((alert) => ({ ...alert, heldFor: 'silenced' })));
  expect(keepOff).toMatchObject([{ node: 'ovh2', isSoon: false }]);
});

test('a node that fails again before the job has run must not rejoin either', () => {
  const outage = afterFailover().rejoins();
  die(outage, 'ovh2');
  expect(outage.minutes(2).card('node/ovh2', 1).mayRejoin).toBe(false);
  expect(outage.sets(DISABLED).card('node/ovh2', 1)).toMatchObject({ state: undefined, mayRejoin: undefined });
  expect(outage.card().state).toBe('kept');
});

test.each([
  ['is kept off if the job is enabled', {}, {}, false],
  ['is kept off if the job is disabled, but HA would move the guest back', PREFERS_HOME, DISABLED, false],
  ['is not kept off if the job is disabled and HA leaves the guest away', {}, DISABLED, undefined],
])('before its failover, a node %s', (_, setup, job, mayRejoin) => {
  const outage = Object.assign(new OutageCards(), setup).minutes().sets(job);
  die(outage, 'ovh2');
  expect(outage.minutes(2).card().mayRejoin).toBe(mayRejoin);
});

test.each(['Trying to fence', 'Successfully fenced'])(
  'the webhook "%s" leaves the order to keep the node off',
  (words) => {
    const outage = new OutageCards().minutes();
    die(outage, 'ovh2');
    const fields = { type: 'fencing', hostname: 'ovh2' };
    outage.minutes(2);
    const notice = { fields, title: `${words} node 'ovh2'`, message: '', severity: 'error', timestamp: outage.at };
    outage.see('ovh1', '/hooks/pve/off', 200, notice);
    expect(outage.card()).toMatchObject({
      text: expect.stringMatching(/^[^\n]*(is fencing it|FENCED)/),
      mayRejoin: false,
    });
  },
);
