import { expect, onTestFinished, test, vi } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Outcome } from '../../../../src/core/alerts/outcome.ts';
import { hasFewerDoubts } from '../../../../src/incidents/first-card/monitoring-started.ts';
import { openAlerting, textOf } from '../alerts-without-chat.ts';

test.each([
  ['store-outdated', 'at', 1, 1],
  ['bot-trouble', 'at', 1, 1],
  ['not-monitored', 'at', 1, 1],
  ['cluster-blind', 'at', 40, 1],
  ['node-lost', 'at', 1, 1],
  ['quorum-lost', 'at', 1, 1],
  ['service-error', 'at', 600, 0],
  ['backup-failed', 'endedAt', 1, 0],
] as const)('when monitoring starts, %s with %s %i s ago gets %i cards of its own', async (kind, time, ago, cards) => {
  const alerting = await openAlerting({ isNew: true });
  onTestFinished(alerting.close);
  const news = { kind, cluster: 'off', incident: kind, phase: 'opens', severity: 'critical' } as const;
  await alerting.hears({ ...news, [time]: alerting.seconds() - ago, ...worded('Trouble') });
  await alerting.passes(1);
  expect(alerting.told().chat).toHaveLength(cards);
});

test.each([
  ['guest-runs', 'bad', 'node-lost', 'node/ovh2', false],
  ['replica', 'unknown', 'node-lost', 'node/ovh2', false],
  ['backup', 'bad', 'node-lost', 'node/ovh2', true],
  ['guest-runs', 'bad', 'service-error', 'its-own', false],
  ['guest-runs', 'unknown', 'service-error', 'another', true],
] as const)(
  '%s is %s beside a newer %s (%s), and on the first card: %s',
  async (question, state, kind, incident, isShown) => {
    const all: Outcome[] = [{ question, state, why: 'the doubt', guest: { vmid: 104 }, alertKey: 'its-own' }];
    const alerting = await openAlerting({ isNew: true, outcomes: () => ({ all, checkedAt: Infinity }) });
    onTestFinished(alerting.close);
    const queued = vi.spyOn(alerting.store, 'queueMessage');
    const news = { kind, cluster: 'off', incident, phase: 'opens', severity: 'critical' } as const;
    await alerting.hears({ ...news, at: alerting.seconds() + 1, ...worded('Trouble') });
    await alerting.passes(1);
    const [{ card }] = queued.mock.calls.findLast(([{ key }]) => key.startsWith('baseline/'))!;
    expect(card.tone).toBe('warning');
    expect(textOf(card).includes('the doubt')).toBe(isShown);
  },
);

test.each([
  ['is redrawn when a wait on it is over', ['waiting', 'unknown'], ['unknown'], true],
  ['stays while nothing on it is over', ['waiting'], ['waiting'], false],
  ['takes no later trouble in the place of a wait', ['waiting', 'unknown'], ['down'], false],
])('beside later alerts, the first card %s', (_name, shown, now, isRedrawn) => {
  expect(hasFewerDoubts({ outcomes: { doubts: now } }, { outcomes: { doubts: shown } })).toBe(isRedrawn);
});
