import { expect, test } from 'vitest';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { answerOf, noAlerts } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

const run = (endedAt: number, storage: string, result: string, vmid = 103) => ({
  kind: 'backup-partial',
  endedAt,
  facts: { storage },
  guests: [{ vmid, result }],
});

test.each([
  ['the storage of the failed backup', [run(1, 'far', 'failed'), run(2, 'near', 'failed', 110)], 'far'],
  ['the storage that still lacks it', [run(1, 'far', 'failed'), run(2, 'near', 'failed'), run(3, 'near', 'ok')], 'far'],
  ['no storage where no alert has one', [], undefined],
])('Retry on the calendar names %s', async (_, news, storage) => {
  const alerts = {
    ...noAlerts,
    list: async () => [{ news } as unknown as Incident],
    backupNights: async () => ({ last: '2026-12-23', guests: { 103: 'x' } }),
  };
  const { offers }: CardWithOffers = await answerOf('backup calendar', {}, { ...fourNodes(), backups: [] }, { alerts });
  expect(offers?.find(({ label }) => label === 'Retry 103')?.options).toEqual({ vmid: '103', storage });
});

test('the title is not OK while a backup of last night is unusable', async () => {
  const world = { ...fourNodes(), backups: [] };
  const alerts = {
    ...noAlerts,
    backupNights: async () => ({
      last: '2026-12-23',
      guests: Object.fromEntries(world.guests.map(({ vmid }) => [vmid, 'f'])),
    }),
    outcomes: async () => [{ question: 'backup', state: 'bad', subject: 'backups', missingDisk: 'scsi0' } as never],
  };
  const { title } = await answerOf('backup calendar', {}, world, { alerts });
  expect(title).toContain('Backups ran last night, but NOT all are usable');
});
