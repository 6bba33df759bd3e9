import { expect, test } from 'vitest';
import { threadLineHash } from '../../../../../src/incidents/cards/thread-cards.ts';
import { endFailoverCleanup } from '../../../../../src/monitoring/detectors/ha/cleanup-news.ts';
import { afterFailover, DISABLED, type OutageCards, PREFERS_HOME } from '../../../incidents/outage-cards.ts';
import { type AlertState, alertStateAfter, NOW, reportedBy, worldWith } from '../../alert-state.ts';

test.each<[string, object, AlertState]>([
  ['is done', { saidCleanup: 'x' }, 'resolved'],
  [
    'can no longer be followed',
    { saidCleanup: 'x', unproven: 'ovh2 has failed again', mayGoHome: [103] },
    'no longer seen',
  ],
  ['was never asked for', {}, 'stays open'],
])('what is left to do after the outage %s', (_, aftermath, alertState) => {
  const news = reportedBy((context) => endFailoverCleanup(context, 'ovh2', aftermath as never));
  expect([alertStateAfter(news), news[0]?.offers, aftermath]).toEqual([alertState, undefined, {}]);
  for (const { text } of news)
    expect(text).toMatch(alertState === 'resolved' ? /replication is in order/ : /failed again/);
});

test.each([
  [{}, [{ command: 'ct migrate', options: { vmid: '103', target: 'ovh2' } }]],
  [{ unproven: 'ovh2 has failed again' }, undefined],
])('the end of a cleanup with %j offers the guests that are away these ways home: %j', (more, offers) => {
  const guests = { 103: { type: 'lxc', node: 'ovh1' }, 110: { type: 'lxc', node: 'ovh2' } };
  const aftermath = { saidCleanup: 'x', mayGoHome: [103, 110, 999], ...more };
  const [end] = reportedBy((context) =>
    endFailoverCleanup({ ...context, world: worldWith({ guests }) }, 'ovh2', aftermath as never),
  );
  expect(end).toMatchObject({
    kind: 'failover-cleanup',
    incident: 'failover/ovh2',
    from: 'ovh2',
    endedAt: NOW,
    offers,
  });
});

test('the thread of the cleanup gets a line only when something else is left to do', () => {
  const outage = afterFailover(PREFERS_HOME).sets(DISABLED, { failback: 0 }).rejoins();
  expect(outage.card('failover/ovh2').text).toMatch(/^Left to do after the outage of ovh2: replication of 103/);
  const lineOf = ({ alerts }: OutageCards) =>
    threadLineHash([...alerts.values()].find(({ key }) => key === 'failover/ovh2')!.news.at(-1)!);
  const [disabled, enabled] = [lineOf(outage), lineOf(outage.sets({ disable: 0 }))];
  expect(enabled).not.toBe(disabled);
  expect([lineOf(outage.sets({ pid: 7 })), lineOf(outage.replicates())]).toEqual([enabled, enabled]);
});
