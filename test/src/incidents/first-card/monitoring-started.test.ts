import { expect, onTestFinished, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { openAlerting } from '../alerts-without-chat.ts';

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
