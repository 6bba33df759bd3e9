import { expect, test } from 'vitest';
import {
  afterFailover,
  BALANCES,
  DISABLED,
  KEEP,
  PREFERS_HOME,
  RESTORE,
  RETURN,
} from '../../../incidents/outage-cards.ts';

test('a job that is enabled and disabled again before it runs has deleted nothing', () => {
  const outage = afterFailover().sets(DISABLED).rejoins().sets({ disable: 0 });
  expect(outage.card()).toMatchObject({ state: 'to-be-overwritten', buttons: [] });
  expect(outage.sets(DISABLED).card('failover/ovh2')).toMatchObject({ state: 'kept', buttons: [RESTORE, RETURN] });
});

test('when the node is back, the card offers its return until replication, failback and rebalancing are on', () => {
  const outage = afterFailover({ ...PREFERS_HOME, ...BALANCES });
  outage.sets(DISABLED, { failback: 0, 'auto-rebalance': 0 }).rejoins();
  expect(outage.card()).toMatchObject({ tone: 'warning', state: 'kept', buttons: [RESTORE, RETURN] });
  expect(outage.replicates().card().buttons).toEqual([RETURN]);
  expect(outage.sets({}, { failback: 1, 'auto-rebalance': 1 }).card()).toMatchObject({ tone: 'good', buttons: [] });
});

test('nobody is asked to allow a failback that was off before the outage', () => {
  const outage = afterFailover({ ...PREFERS_HOME, settings: { failback: 0 } });
  expect(outage.sets(DISABLED).rejoins().replicates().card()).toMatchObject({ tone: 'good', buttons: [RETURN] });
});

test('a move home overwrites the changes although the job is disabled', () => {
  const outage = afterFailover(PREFERS_HOME).sets(DISABLED).rejoins();
  expect(outage.card().buttons).toEqual([KEEP, RESTORE, RETURN]);
  outage.service('ct:103', { node: 'ovh2' }).minutes();
  expect(outage.card()).toMatchObject({ state: 'overwritten', buttons: [RETURN] });
});
