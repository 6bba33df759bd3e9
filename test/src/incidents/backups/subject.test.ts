import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { withoutSystemDisk } from '../../../../src/core/alerts/outcome.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';

test('a backup that fails is told with the last successful one, while it fails', () => {
  const failed = news({ kind: 'backup-failed', guests: [{ vmid: 103, error: 'no space' }, { vmid: 117 }] });
  const lastBackupAt = (vmid: number) => (vmid === 103 ? Date.UTC(2026, 10, 17, 2, 14) / 1000 : undefined);
  const lines = (incident: Incident) => drawnCard(incident, { ...cardContext, zone: 'UTC', lastBackupAt }).lines;
  expect(lines(of(failed))).toContain('Last successful backup: 103 Tue 02:14');
  expect(lines({ ...of(failed), state: 'resolved' })?.join()).not.toContain('Last successful');
});

test.each([
  ['backup', 103, 'Tue 02:14 (that of 103 may lack the system disk)'],
  ['backup', 110, 'Tue 02:14'],
  ['replica', 103, 'Tue 02:14'],
] as const)('if the %s of %i leaves out the system disk, the last backup of 103 is "%s"', (copy, vmid, expected) => {
  const failed = of(news({ kind: 'backup-failed', guests: [{ vmid: 103, error: 'no space' }] }));
  const lastBackupAt = () => Date.UTC(2026, 10, 17, 2, 14) / 1000;
  const readOutcomes = () => [withoutSystemDisk(copy, { vmid }, 'scsi0')];
  const { lines } = drawnCard(failed, { ...cardContext, zone: 'UTC', lastBackupAt, readOutcomes });
  expect(lines).toContain(`Last successful backup: ${expected}`);
});
