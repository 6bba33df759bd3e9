import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';

test('a backup that fails is told with the last successful one, while it fails', () => {
  const failed = news({ kind: 'backup-failed', guests: [{ vmid: 103, error: 'no space' }, { vmid: 117 }] });
  const lastBackupAt = (vmid: number) => (vmid === 103 ? Date.UTC(2026, 10, 17, 2, 14) / 1000 : undefined);
  const lines = (incident: Incident) => drawnCard(incident, { ...cardContext, zone: 'UTC', lastBackupAt }).lines;
  expect(lines(of(failed))).toContain('Last successful backup: 103 Tue 02:14');
  expect(lines({ ...of(failed), state: 'resolved' })?.join()).not.toContain('Last successful');
});
