import { afterEach, describe, expect, test } from 'vitest';
import { alertSince } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import type { Outcome, Verdict } from '../../../../src/core/alerts/outcome.ts';
import { checkedLines, summarizeOutcomes } from '../../../../src/core/alerts/outcome-text.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { cardText, cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { agePart } from '../../../../src/core/text/parts.ts';
import { dailyReportCard } from '../../../../src/incidents/daily-report/card.ts';
import { emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { sharedReportCard } from '../../../../src/incidents/daily-report/several-clusters.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { type Alerting, openAlerting, textOf } from '../alerts-without-chat.ts';

/** What may be green, and what becomes of a bad outcome that no alert tells. */

const NOW = Date.UTC(2026, 10, 21, 1);
const T = NOW / 1000;
const GOOD = { state: 'good' } as const;
const DOWN = { state: 'bad', why: 'its start failed' } as const;
const UNREAD = { state: 'unknown', why: 'its node does not answer' } as const;

const guest = (vmid: number) => ({ vmid, name: `g${vmid}` });
const runs = (vmid: number, verdict: Verdict = GOOD): Outcome => ({
  ...verdict,
  question: 'guest-runs',
  guest: guest(vmid),
  lastSuccessAt: T - HOUR,
  alertKey: `guest/${vmid}`,
  alsoCoveredBy: ['node/pve1'],
});
const backup = (vmid: number, verdict: Verdict = GOOD, subject = 'pbs'): Outcome => ({
  ...verdict,
  question: 'backup',
  guest: guest(vmid),
  subject,
  promisedAge: 26 * HOUR,
});
const replica = (vmid: number, verdict: Verdict = GOOD): Outcome => ({
  ...verdict,
  question: 'replica',
  guest: guest(vmid),
  subject: 'pve2',
});
const HEALTHY = [runs(101), runs(102), backup(101), backup(102), replica(101)];

test.each<[string, Outcome[], string, string[]]>([
  [
    'all is good',
    HEALTHY,
    'good',
    ['2 guests run. All have a backup from the last 26 hours, and 1 replica is current.'],
  ],
  [
    'one of two jobs of a guest is behind',
    [...HEALTHY, backup(102, { state: 'bad', why: 'none was found' }, 'nas')],
    'warning',
    [
      'Backup of 102 g102 on nas: none was found.',
      '2 guests run. 1 guest has a backup from the last 26 hours, and 1 replica is current.',
    ],
  ],
  [
    'a guest is down',
    [runs(101, DOWN)],
    'warning',
    ['Guest 101 g101: its start failed. Last seen running: Sat 21 Nov 00:00 UTC.'],
  ],
  [
    'a replica is excused',
    [replica(101, { state: 'excused', until: T + HOUR, by: 'its first run' })],
    'plain',
    ['Replica of 101 g101 on pve2: waiting for its first run until 02:00 UTC.'],
  ],
  [
    'guests are unknown',
    [runs(101, UNREAD), runs(102, UNREAD), runs(103)],
    'plain',
    ['Guests 101 g101, 102 g102: unknown (the node does not answer).', '1 guest runs.'],
  ],
])('when %s, the tone and the lines say so', (_, outcomes, tone, lines) => {
  const summary = summarizeOutcomes(outcomes, { now: NOW, zone: 'UTC' });
  expect(summary.tone).toBe(tone);
  expect([...summary.doubts, ...checkedLines([summary.counts])].map(cardTextAsString)).toEqual(lines);
});

test('a daily report is not green, and counts no backup as OK, that has vanished since the night', () => {
  const notes = { ...emptyDailyNotes(0), backedUp: [101, 102] };
  const calm = { cluster: 'a', zone: 'UTC', now: NOW, notes, incidents: [], silences: [], nameOf: String };
  const healthy = { ...calm, outcomes: HEALTHY };
  const emptied = { ...calm, cluster: 'b', outcomes: [backup(101), backup(102, { state: 'bad', why: 'it is gone' })] };
  expect(dailyReportCard(healthy).tone).toBe('good');
  expect(dailyReportCard(emptied).tone).not.toBe('good');
  expect(textOf(dailyReportCard(emptied))).toMatch(/1 backup MISSING\n.*Backups: 1 guest OK, 1 missing \(102\)/s);
  const shared = sharedReportCard([healthy, emptied]);
  expect(shared.tone).not.toBe('good');
  expect(textOf(shared)).toMatch(/\nb: Backup of 102 g102 on pbs: it is gone\..*\nNo open problems: a\n/s);
});

describe('with alerts', () => {
  let alerting: Alerting;
  let all: Outcome[];
  let checkedAt: number | undefined;
  async function open(outcomes: Outcome[], more: { isNew?: true } = {}) {
    [all, checkedAt] = [outcomes, undefined];
    alerting = await openAlerting({
      ...more,
      alerts: [{ slack: 'C000OPS' }],
      outcomes: () => ({ all, checkedAt: checkedAt ?? alerting.seconds() }),
    });
    await alerting.hears();
    await alerting.passes(0);
  }
  afterEach(() => alerting.close());

  const news = (more: Partial<News>): News =>
    withWording({
      kind: 'guest-down',
      severity: 'warning',
      cluster: 'off',
      incident: 'guest/101',
      phase: 'opens',
      guest: guest(101),
      text: 'Guest DOWN: 101 g101',
      ...more,
    });
  const lastCard = async () => alerting.incidents.card((await alerting.store.incidents({}))[0]!);
  const firstCard = async () => (await alerting.store.message('baseline/off/slack:C000OPS'))!.card;

  test.each(['guest-down', 'guest-locked'] as const)(
    'a shared alert of %s counts from its oldest problem',
    async (kind) => {
      await open([]);
      const late = (vmid: number, startedAt: number) =>
        news({ kind, incident: `guest/${vmid}`, guest: guest(vmid), startedAt });
      await alerting.hears(late(101, T - HOUR), late(102, T - 2 * HOUR));
      expect((await alerting.open()).map(alertSince)).toEqual([(T - 2 * HOUR) * 1000]);
    },
  );

  test('an alert that was wrongly closed is raised again, stays while nothing is known, and ends on a success', async () => {
    await open([runs(101, DOWN)]);
    await alerting.hears(news({}));
    await alerting.passes(10);
    await alerting.hears(news({ phase: 'ends', kind: 'guest-up', text: '101 runs again' }));
    alerting.told();
    await alerting.passes(1);
    expect(await alerting.open()).toEqual([]);
    await alerting.passes(5);
    expect(alerting.told().chat).toEqual([expect.stringMatching(/^Guest DOWN: 101 g101\n.*its start failed/)]);
    expect((await alerting.open()).map(alertSince)).toEqual([NOW - 3_600_000]);
    all = [runs(101, UNREAD)];
    await alerting.passes(60);
    [all, checkedAt] = [[runs(101)], alerting.seconds() - HOUR];
    await alerting.passes(1);
    expect(await alerting.open()).toHaveLength(1);
    checkedAt = undefined;
    await alerting.passes(1);
    expect(await lastCard()).toMatchObject({ tone: 'good', title: 'Resolved: 101 g101 OK again' });
    expect(alerting.told().chat).toEqual([]);
  });

  test('such an alert ends without a tick when its guest is gone', async () => {
    await open([runs(101, DOWN)]);
    await alerting.passes(5);
    all = [];
    await alerting.passes(1);
    expect(await lastCard()).toMatchObject({ tone: 'plain', title: 'No longer seen: 101 g101' });
  });

  test('a guest whose node has an alert gets no second one', async () => {
    await open([runs(101, DOWN)]);
    await alerting.hears(news({ kind: 'node-lost', incident: 'node/pve1', guest: undefined, text: 'pve1 is away' }));
    await alerting.passes(10);
    expect(await alerting.open()).toHaveLength(1);
  });

  test('a problem from before the start that is confirmed late is on the first card alone, and pages nobody', async () => {
    await open([runs(101, { state: 'excused', until: T + HOUR, by: 'a second look' })], { isNew: true });
    expect(await firstCard()).toMatchObject({ tone: 'plain' });
    all = [runs(101, DOWN)];
    await alerting.passes(4);
    await alerting.hears(news({ severity: 'critical', facts: { isFromBefore: true } }));
    await alerting.passes(60);
    const text = textOf(await firstCard());
    expect(text).toContain(`${MONITORING_STARTED}: 1 existing problem`);
    expect(text.match(/101 g101/g)).toHaveLength(1);
    expect(alerting.told()).toEqual({ chat: [], phone: [] });
  });

  test('the age in a title becomes a time once it would be too small', async () => {
    await open([]);
    const away = news({ kind: 'node-lost', incident: 'node/pve1', at: T, startedAt: T - 120 });
    await alerting.hears({ ...away, title: cardText`pve1 is away${agePart(120)}` });
    expect((await lastCard()).title).toBe('pve1 is away, for 2 min');
    await alerting.passes(600);
    expect((await lastCard()).title).toBe('pve1 is away, since Sat 00:58');
  });

  test('alerts on one card end with the names that they began with, and not with their keys', async () => {
    await open([]);
    const [main, second] = ['main', 'second'].map((storage) => ({
      incident: `pbs/vault/${storage}/maintenance/offline`,
      guest: undefined,
      facts: { storage },
    }));
    await alerting.hears(...[main, second].map((store) => news({ ...store, kind: 'storage-offline' })));
    const end = { kind: 'storage-ok', phase: 'ends', facts: undefined } as const;
    await alerting.hears(...[main, second].map((store) => news({ ...store, ...end })));
    expect((await lastCard()).title).toBe('Resolved: main on vault, second on vault are OK again');
  });
});
