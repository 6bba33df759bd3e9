import { expect, test } from 'vitest';
import { currentOutcomes } from '../../../../src/incidents/outcomes/current-outcomes.ts';
import type { IncidentParts } from '../../../../src/incidents/parts.ts';
import { standbyAlerts } from '../../../handlers/cluster/quorum/memberships.ts';
import { backup, replica, runs, UNREAD } from './sample-outcomes.ts';

test('while a standby is off, guests and replicas await quorum, and backups go by their last listing', async () => {
  const verdict = { state: 'bad', why: 'it is too old' };
  const all = [runs(101), replica(101), { ...backup(101, UNREAD), ifAway: { place: {}, verdict } }];
  const parts = { outcomes: () => ({ all }) } as unknown as IncidentParts;
  const shown = currentOutcomes(parts, 'off', await standbyAlerts.list({}), await standbyAlerts.exceptions('off'));
  expect(shown).toMatchObject([{ awaitsQuorum: true }, { awaitsQuorum: true }, verdict]);
});

test('a cluster that monitoring cannot read is not called silent, since it may only refuse the token', () => {
  const config = { clusters: { off: { watch: { enabled: true } } } };
  const parts = { config, outcomes: () => undefined, isSilent: () => true } as unknown as IncidentParts;
  const reasons = currentOutcomes(parts, 'off', []).map((outcome) => outcome.state === 'unknown' && outcome.why);
  expect(new Set(reasons)).toEqual(new Set(['the cluster cannot be read']));
});
