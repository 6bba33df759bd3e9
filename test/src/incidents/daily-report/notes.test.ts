import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { dailyReportCard } from '../../../../src/incidents/daily-report/card.ts';
import { addToDailyNotes, dailyNoteLines, emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { news, of, T } from '../failover/failover-samples.ts';

test('the report counts the backups since the one before: those that failed once, and those beside them that did not', () => {
  const guests = [
    { vmid: 103, result: 'failed', error: 'locked' },
    { vmid: 104, result: 'ok' },
  ];
  const open = of(news({ kind: 'backup-partial', guests, endedAt: T }));
  const cardContext = { cluster: 'off', zone: 'UTC', incidents: [open], nameOf: String };
  const on = (day: number) => {
    const now = (T + day * 86_400) * 1000;
    const { details = [] } = dailyReportCard({ ...cardContext, now, notes: emptyDailyNotes(now - 86_400_000) });
    return details.map(cardTextAsString).find((line) => line.startsWith('Backups'));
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
    lines: [],
    details: ['Backups: 2 guests OK', `Backup done with warnings: 2 guests on pve1, in 1 min: ${efi}`],
  });
  const [, long] = report({ ...warned, ...worded('Backup done with warnings', ['many words '.repeat(60)]) }).details!;
  expect(long).toMatch(/^Backup done with warnings: (many words )+(many )?…$/);
});

test('the daily report mentions a test of the webhook', () => {
  const notes = addToDailyNotes(emptyDailyNotes(0), [news({ kind: 'test', severity: 'info', text: 'Test arrived' })]);
  expect(dailyNoteLines(notes, 'details')).toEqual(['Test arrived']);
});
