import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { cardText, cardTextAsString, untyped } from '../../../../src/core/text/card-text.ts';
import { agePart } from '../../../../src/core/text/parts.ts';
import { dailyReportCard, isWeeklyReportDay } from '../../../../src/incidents/daily-report/card.ts';
import { addToDailyNotes, emptyDailyNotes, notesAfterReport } from '../../../../src/incidents/daily-report/notes.ts';
import { sharedReportCard } from '../../../../src/incidents/daily-report/several-clusters.ts';
import { closedCard } from '../../../support/platforms/closed-card.ts';
import { textOf } from '../alerts-without-chat.ts';
import { news, of, T } from '../failover/failover-samples.ts';
import { backup, guest, HEALTHY, NOW, TONES } from '../outcomes/sample-outcomes.ts';

const CALM = { cluster: 'off', zone: 'UTC', notes: emptyDailyNotes(0), incidents: [], nameOf: String };

test('the daily report covers available updates only on Mondays, and keeps them until then', () => {
  const updates = news({ kind: 'updates-available', severity: 'info', node: 'ovh1', text: 'ovh1: 12 updates' });
  const notes = addToDailyNotes(emptyDailyNotes(0), [updates, { ...updates, ...worded('ovh1: 14 updates') }]);
  const on = (day: number) => ({ ...CALM, now: Date.UTC(2026, 10, day, 8), notes });
  expect(dailyReportCard(on(22)).lines).not.toContain('ovh1: 14 updates');
  const left = ({ now, zone }: ReturnType<typeof on>) =>
    notesAfterReport(notes, now, isWeeklyReportDay(now, zone)).updates;
  expect(left(on(22))).toEqual({ ovh1: 'ovh1: 14 updates' });
  expect(dailyReportCard(on(23)).lines).toContain('ovh1: 14 updates');
  expect(left(on(23))).toEqual({});
  const installed = addToDailyNotes(notes, [{ ...updates, ...worded('ovh1: 0 updates'), facts: { count: 0 } }]);
  expect(dailyReportCard({ ...on(23), notes: installed }).lines?.join()).not.toContain('ovh1');
});

test('the report names the oldest copies: what would be lost if everything failed now', () => {
  const now = Date.UTC(2026, 10, 24, 8);
  const vitals = {
    replication: { job: '104-0', lastSync: now / 1000 - 15 * 60 },
    backup: { vmid: 117, name: 'wiki', at: now / 1000 - 30 * 3600 },
  };
  expect(dailyReportCard({ ...CALM, now, vitals })).toMatchObject({
    title: 'Daily report, cluster off: no open problems',
    lines: [],
    details: [
      'Backups: no finished run seen',
      'Oldest replica: 104-0, from Tue 07:45',
      'Oldest backup: 117 wiki, from Mon 02:00',
    ],
  });
});

test('open problems stand first, each with its title, and one next step', () => {
  const open = of({ ...news({}), title: cardText`Node UNREACHABLE: ovh2${agePart(63)}` });
  const now = (T + 3600) * 1000;
  const { title, lines } = dailyReportCard({ ...CALM, now, incidents: [open] });
  expect(title).toBe('Daily report, cluster off: 1 open problem');
  expect(lines?.map(cardTextAsString)).toEqual(['Node UNREACHABLE: ovh2, since Thu 12:41', 'Next: {root}alert list']);
});

test('a missing backup of etcd stands in the report itself, however busy the day was', () => {
  const missing = news({ kind: 'system-backup-missing', text: 'No backup found: etcd' });
  const moves = Array.from({ length: 20 }, (_, n) => news({ kind: 'planned-migration', incident: `ha/${n}` }));
  expect(
    dailyReportCard({ ...CALM, now: T * 1000, notes: addToDailyNotes(emptyDailyNotes(0), [missing, ...moves]) }).lines,
  ).toContainEqual(untyped(missing.text));
});

test('a daily report is not green, and counts no backup as OK, that has vanished since the night', () => {
  const notes = { ...emptyDailyNotes(0), backedUp: [101, 102] };
  const calm = { cluster: 'a', zone: 'UTC', now: NOW, notes, incidents: [], silences: [], nameOf: String };
  const healthy = { ...calm, outcomes: HEALTHY };
  const emptied = { ...calm, cluster: 'b', outcomes: [backup(101), backup(102, { state: 'bad', why: 'it is gone' })] };
  expect(dailyReportCard(healthy).tone).toBe('good');
  expect(dailyReportCard(emptied).tone).not.toBe('good');
  expect(textOf(dailyReportCard(emptied))).toContain('1 backup MISSING');
  expect(dailyReportCard(emptied).details).toContain('Backups: 1 guest OK, 1 missing (102)');
  const shared = sharedReportCard([healthy, emptied]);
  expect(shared.tone).not.toBe('good');
  expect(textOf(shared)).toMatch(/\nb: Backup of 102 g102 on pbs: it is gone\..*\nNo open problems: a\n/s);
});

test.each(TONES)('the daily report is green only if all is good (%s), and says “%s”', (tone, words, outcomes) => {
  const card = dailyReportCard({ ...CALM, now: NOW, outcomes });
  expect([card.tone, textOf(card)]).toEqual([tone === 'good' ? tone : 'plain', expect.stringContaining(words)]);
});

test('the daily report gives each count once, and keeps last night’s figures under Details', async () => {
  const alert = (id: string, said: Parameters<typeof news>[0]) => ({ ...of(news({ incident: id, ...said })), id });
  const guests = [110, 115].map(guest);
  const incidents = [
    alert('maint', { kind: 'node-maintenance', severity: 'notice', text: 'Node in maintenance: ovh2' }),
    alert('start', {
      kind: 'ha-may-not-start',
      severity: 'warning',
      text: 'HA may NOT START 201 docker-prod if its node fails',
    }),
    alert('nojob', { kind: 'backup-not-covered', severity: 'warning', text: '2 guests have no backup job', guests }),
  ];
  const sync = {
    question: 'backup-server-job',
    state: 'good',
    subject: 'sync job offsite',
    copy: { whyNot: 'its remote is unknown' },
  } as const;
  const notes = { ...emptyDailyNotes(0), backedUp: [101, 102] };
  const card = dailyReportCard({ ...CALM, now: (T + 3600) * 1000, notes, incidents, outcomes: [...HEALTHY, sync] });
  await expect(closedCard(card)).toMatchFileSnapshot('../../../fixtures/golden/cards/daily-report.txt');
  expect(card.details?.map(cardTextAsString)).toEqual([
    'Backups: 2 guests OK, 2 without a backup job (110 g110, 115 g115)',
    'The copy of sync job offsite was not compared with its source: its remote is unknown.',
  ]);
});

test('a guest that is set aside and exists in no cluster is in the report, which then has no tick', () => {
  const nowhere = [
    {
      ...guest(310),
      type: 'lxc',
      cluster: 'off',
      node: 'alder',
      onward: 'south',
      wasRunning: true,
      asPlanned: undefined,
    } as const,
  ];
  const scene = { ...CALM, now: NOW, outcomes: HEALTHY, nowhere };
  expect(dailyReportCard(scene).title).toBe('Daily report, cluster off: 1 guest SET ASIDE');
  for (const card of [dailyReportCard(scene), sharedReportCard([scene, { ...scene, cluster: 'south', nowhere: [] }])])
    expect([card.tone, textOf(card)]).toEqual([
      'plain',
      expect.stringMatching(/310 g310 is set aside.*restore.*recover/s),
    ]);
});
