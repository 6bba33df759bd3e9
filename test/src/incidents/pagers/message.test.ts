import { expect, test } from 'vitest';
import { buildPagerMessage } from '../../../../src/incidents/pagers/message.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, moved, news, of, T } from '../failover/failover-samples.ts';

test('a pager is not told "Resolved" of a failover whose guest never started again', () => {
  const failed = moved(103, 'robotoff', T, { kind: 'ha-failover-failed', endedAt: undefined, facts: {} });
  const incident = of(failed, news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  const call = { state: 'ok', round: 0, count: 2 } as const;
  const page = buildPagerMessage({ pager: 'phone', incident, call, card: drawnCard(incident, cardContext), root: '' });
  expect(page.title).toBe('ovh2 is back, 103 robotoff NOT started again');
});
