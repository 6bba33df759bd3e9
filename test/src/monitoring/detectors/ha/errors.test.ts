import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { seeServiceAfterError } from '../../../../../src/monitoring/detectors/ha/errors.ts';
import { type AlertState, alertStateAfter, NOW, reportedBy } from '../../alert-state.ts';

// biome-ignore format: this is a table
test.each<[string, object, object, AlertState]>([
  ['runs', { crm: 'started', state: 'started' }, {}, 'resolved'],
  ['is still starting after a long time', { crm: 'started', state: 'starting' }, { errorLeftAt: NOW - DAY }, 'stays open'],
  ['has been disabled for almost 15 minutes', { request: 'disabled' }, { errorLeftAt: NOW - 15 * MINUTE + 1 }, 'stays open'],
  ['has been disabled for 15 minutes', { request: 'disabled' }, { errorLeftAt: NOW - 15 * MINUTE }, 'no longer seen'],
  ['belongs to the alert of a failover', { crm: 'started', state: 'started' }, { move: { failed: true } }, 'stays open'],
])('a guest has left HA’s error state and %s', (_, row, more, alertState) => {
  const service = { node: 'ovh1', error: NOW - DAY, ...more };
  const news = reportedBy((context) => seeServiceAfterError(context, { sid: 'ct:103', ...row } as never, service as never));
  expect(alertStateAfter(news)).toBe(alertState);
  const serviceError = { kind: 'service-error', severity: 'critical', incident: 'ha/ct:103', startedAt: NOW - DAY, endedAt: NOW, facts: { needsManual: expect.anything() } };
  for (const end of news) expect(end).toMatchObject(serviceError);
});
