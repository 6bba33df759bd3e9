import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardText, cardTextAsString, untyped } from '../../../../src/core/text/card-text.ts';
import { agePart } from '../../../../src/core/text/parts.ts';
import { dailyReportCard, isWeeklyReportDay } from '../../../../src/incidents/daily-report/card.ts';
import { addToDailyNotes, emptyDailyNotes, notesAfterReport } from '../../../../src/incidents/daily-report/notes.ts';
import { news, of, T } from '../failover/failover-samples.ts';

/** The daily report. */

test('updates are posted on Mondays alone, and kept until then', () => {
  const updates = news({ kind: 'updates-available', severity: 'info', node: 'ovh1', text: 'ovh1: 12 updates' });
  const notes = addToDailyNotes(emptyDailyNotes(0), [updates, { ...updates, ...worded('ovh1: 14 updates') }]);
  const on = (day: number) => ({
    cluster: 'off',
    zone: 'UTC',
    now: Date.UTC(2026, 10, day, 8),
    notes,
    incidents: [],
    nameOf: String,
  });
  expect(dailyReportCard(on(22)).lines).not.toContain('ovh1: 14 updates');
  const left = ({ now, zone }: ReturnType<typeof on>) =>
    notesAfterReport(notes, now, isWeeklyReportDay(now, zone)).updates;
  expect(left(on(22))).toEqual({ ovh1: 'ovh1: 14 updates' });
  expect(dailyReportCard(on(23)).lines).toContain('ovh1: 14 updates');
  expect(left(on(23))).toEqual({});
  const installed = addToDailyNotes(notes, [{ ...updates, ...worded('ovh1: 0 updates'), facts: { count: 0 } }]);
  expect(dailyReportCard({ ...on(23), notes: installed }).lines?.join()).not.toContain('ovh1');
});

test('the report counts the backups since the one before: those that failed once, and those beside them that did not', () => {
  const guests = [
    { vmid: 103, result: 'failed', error: 'locked' },
    { vmid: 104, result: 'ok' },
  ];
  const open = of(news({ kind: 'backup-partial', guests, endedAt: T }));
  const cardContext = { cluster: 'off', zone: 'UTC', incidents: [open], nameOf: String };
  const on = (day: number) => {
    const now = (T + day * 86_400) * 1000;
    const { lines = [] } = dailyReportCard({ ...cardContext, now, notes: emptyDailyNotes(now - 86_400_000) });
    return lines.map(cardTextAsString).find((line) => line.startsWith('Backups'));
  };
  expect(on(0.5)).toBe('Backups: 1 guest OK, 1 failed (103)');
  expect(on(1.5)).toBe('Backups: no finished run seen');
});

test('the report says once that backups have warnings, and what they say, and counts their guests as backed up', () => {
  const efi = "EFI disk without 'ms-cert=2023k' option: not all UEFI certificates are enrolled yet.";
  const guests = [109, 118].map((vmid) => ({ vmid, result: 'ok' }));
  const warned = news({
    kind: 'backup-succeeded-with-warnings',
    severity: 'warning',
    incident: 'backup/nightly',
    phase: 'note',
    startedAt: T,
    guests,
    text: `Backup done with warnings: 2 guests on pve1, in 1 min\n${efi}`,
  });
  const cardContext = { cluster: 'off', zone: 'UTC', now: T * 1000, incidents: [], nameOf: String };
  const report = (...said: readonly News[]) =>
    dailyReportCard({ ...cardContext, notes: addToDailyNotes(emptyDailyNotes(0), said) });
  expect(report(warned, warned)).toMatchObject({
    title: 'Daily report, cluster off: no open problems',
    lines: ['Backups: 2 guests OK'],
    details: [`Backup done with warnings: 2 guests on pve1, in 1 min: ${efi}`],
  });
  const [long] = report({ ...warned, ...worded('Backup done with warnings', ['many words '.repeat(60)]) }).details!;
  expect(long).toMatch(/^Backup done with warnings: (many words )+(many )?…$/);
});

test('the report names the oldest copies: what would be lost if everything failed now', () => {
  const now = Date.UTC(2026, 10, 24, 8);
  const vitals = {
    replication: { job: '104-0', lastSync: now / 1000 - 15 * 60 },
    backup: { vmid: 117, name: 'wiki', at: now / 1000 - 30 * 3600 },
  };
  const cardContext = {
    cluster: 'off',
    zone: 'UTC',
    now,
    notes: emptyDailyNotes(0),
    incidents: [],
    nameOf: String,
  };
  expect(dailyReportCard({ ...cardContext, vitals })).toMatchObject({
    title: 'Daily report, cluster off: no open problems',
    lines: ['Backups: no finished run seen'],
    details: ['Oldest replica: 104-0, from Tue 07:45', 'Oldest backup: 117 wiki, from Mon 02:00'],
  });
});

test('open problems stand first, each with its title, and one next step', () => {
  const open = of({ ...news({}), title: cardText`Node UNREACHABLE: ovh2${agePart(63)}` });
  const now = (T + 3600) * 1000;
  const cardContext = { cluster: 'off', zone: 'UTC', now, notes: emptyDailyNotes(0), nameOf: String };
  const { title, lines } = dailyReportCard({ ...cardContext, incidents: [open] });
  expect(title).toBe('Daily report, cluster off: 1 open problem');
  expect(lines?.map(cardTextAsString)).toEqual([
    'Node UNREACHABLE: ovh2, since Thu 12:41',
    'Backups: no finished run seen',
    'Next: {root}alert list',
  ]);
});

test('a missing backup of etcd stands in the report itself, however busy the day was', () => {
  const missing = news({ kind: 'system-backup-missing', text: 'No backup found: etcd' });
  const moves = Array.from({ length: 20 }, (_, n) => news({ kind: 'planned-migration', incident: `ha/${n}` }));
  const cardContext = { cluster: 'off', zone: 'UTC', now: T * 1000, incidents: [], nameOf: String };
  expect(
    dailyReportCard({ ...cardContext, notes: addToDailyNotes(emptyDailyNotes(0), [missing, ...moves]) }).lines,
  ).toContainEqual(untyped(missing.text));
});
