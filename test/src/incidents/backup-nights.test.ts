import { expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { lastBackupNights } from '../../../src/core/backups/backup-calendar.ts';
import { BACKUP_FAILED } from '../../../src/core/text/common-words.ts';
import { BackupNightRecorder } from '../../../src/incidents/backup-nights.ts';
import { dailyReportCard } from '../../../src/incidents/daily-report/card.ts';
import { emptyDailyNotes } from '../../../src/incidents/daily-report/notes.ts';
import type { IncidentParts } from '../../../src/incidents/parts.ts';
import { cards } from '../../support/fakes/sample-cards.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { news } from './failover/failover-samples.ts';
import { open } from './news-world.ts';

/** How the backups of each night are remembered, and shown. */

const run = (startedAt: number, guests: News['guests'], kind: News['kind'] = 'backup-partial') =>
  news({ kind, incident: 'backup/nightly', startedAt, endedAt: startedAt + 60, guests, text: BACKUP_FAILED });

test('the calendar tells of a run that monitoring saw, and of an archive that lies on a storage', async () => {
  const { world, take } = await open();
  const now = Math.floor(Date.now() / 1000);
  await take(run(now - 120, [{ vmid: 102, name: 'off-query', result: 'failed', error: 'locked' }]));
  world.simulator.world.volumes.push({
    volid: 'backups:backup/vzdump-lxc-103-x.tar.zst',
    storage: 'backups',
    vmid: 103,
    content: 'backup',
    format: 'tar.zst',
    size: 1,
    used: 1,
    ctime: now - 90,
  });
  await world.vera.says('backup calendar');
  expect(await world.vera.reads(`${BACKUP_FAILED} last night`)).not.toContain('Retry');
  await world.oscar.says('backup calendar');
  const said = await world.oscar.reads(
    '[Retry 102]',
    `${BACKUP_FAILED} last night, 102 off-query: cluster off`,
    'Next: /pve backup list',
  );
  expect(said).toContain('[Retry 102]');
  // This bot has no SSH access, which it takes to change a backup job.
  expect(said).toContain('By hand: add the guests to a backup job in Proxmox');
  // Where no picture can be drawn, its words are there.
  expect(said).toMatch(/102 off-query: FAILED \d+ \w+\. Fine as far as known: 1 guest\. Not known: \d+ guests\./);
});

test('each morning the guests without a backup are written down, once monitoring sees backups at all', async () => {
  const store = await openStore({ file: ':memory:' });
  const good: Record<number, number> = {};
  const guests = [{ vmid: 102 }, { vmid: 103 }, { vmid: 104 }];
  const config = { clusters: { off: { zone: 'Europe/Paris' } } };
  const nights = new BackupNightRecorder({
    store,
    config,
    guests: () => guests,
    lastGood: (_: string, vmid: number) => good[vmid],
  } as unknown as IncidentParts);
  const at = (time: string) => Date.parse(`${time}+01:00`);
  const newest = async (time: string) =>
    lastBackupNights(await nights.of('off', at(time)), guests)
      .guests.toSorted((a, b) => a.vmid - b.vmid)
      .map((guest) => guest.nights.slice(-2));

  await nights.recordMissing('off', at('2026-12-22T07:00'));
  expect(await newest('2026-12-22T07:00')).toEqual(['  ', '  ', '  ']);

  good[102] = at('2026-12-23T02:00') / 1000;
  await nights.recordRuns(
    'off',
    [run(at('2026-12-23T02:10') / 1000, [{ vmid: 103, result: 'ok', warned: true }])],
    at('2026-12-23T02:12'),
  );
  await nights.recordMissing('off', at('2026-12-23T05:59'));
  expect(await newest('2026-12-23T05:59')).toEqual(['  ', ' w', '  ']);
  await nights.recordMissing('off', at('2026-12-23T06:00'));
  expect(await newest('2026-12-23T06:00')).toEqual([' f', ' w', ' -']);
  await store.close();
});

test('the report of a Monday has the picture', () => {
  const cardContext = {
    cluster: 'off',
    zone: 'UTC',
    now: Date.UTC(2026, 10, 23, 8),
    notes: emptyDailyNotes(0),
    incidents: [],
    silences: [],
    nameOf: String,
  };
  expect(dailyReportCard({ ...cardContext, backups: cards.calendar.picture }).picture).toEqual(cards.calendar.picture);
  expect(dailyReportCard(cardContext).picture).toBeUndefined();
});

test('a night of which nothing is known yet is not shown as a good one', async () => {
  const fresh = await openTestWorld({ automations: [] });
  await fresh.vera.says('backup calendar');
  expect(await fresh.vera.reads('Last night’s backup is not known yet for', 'Next: /pve backup list')).not.toContain(
    '✅',
  );
});
