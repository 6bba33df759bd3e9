import { DateTime } from 'luxon';
import type { Card, Text } from '../core/card.ts';
import { type Incident, type Silence, silenceText } from '../core/incident.ts';
import { type KeepOff, orderLine } from '../core/keep-off.ts';
import type { News } from '../core/news.ts';
import type { BackupCalendar } from '../core/picture.ts';
import type { SystemReport } from '../core/systems.ts';
import { count, date, dayAndTime, dayNear, duration } from '../core/text/format.ts';
import { said } from '../core/text/said.ts';
import { toMs, toSeconds } from '../core/time-units.ts';
import { guestName, guestNames } from '../monitoring/detectors/guest-names.ts';
import { incidentCard, withoutAge } from './card.ts';
import { type Notes, notedLines, warningLines } from './daily-report-notes.ts';
import { isUnseen } from './ending.ts';
import { openMembers } from './group.ts';
import { badGuests, isFailedBackup } from './kinds.ts';
import type { Vitals } from './parts.ts';

/** The daily report says what is open, how the backups went, and what is easily forgotten. */

const MONDAY = 1;
const MAX_OPEN_LINES = 5;
const MAX_ENDED_LINES = 8;

/** In a backup test, a backup is restored to see whether that works. */
export interface BackupTest {
  /** The vmid and the name, such as `103 nutrition`. */
  readonly guest: string;
  readonly passed: boolean;
  /** Whether the test also checked that the guest's services run, and not only that it starts. */
  readonly checked: boolean;
  /** The test ended at this time, in epoch milliseconds. */
  readonly at: number;
}

export interface DailyReportScene {
  readonly cluster: string;
  readonly zone: string;
  readonly now: number;
  readonly notes: Notes;
  /** These are the open incidents, and those that were resolved since the last daily report. */
  readonly incidents: readonly Incident[];
  readonly silences: readonly Silence[];
  readonly keepOff?: readonly KeepOff[];
  readonly vitals?: Vitals;
  /** These tests ran since the last daily report. */
  readonly tests?: readonly BackupTest[];
  /** The calendar is given only on Mondays. */
  readonly backups?: BackupCalendar | undefined;
  readonly systems?: readonly SystemReport[] | undefined;
  readonly nameOf: (person: string) => string;
}

export function dailyReportCard(scene: DailyReportScene): Card {
  const { cluster, incidents, now, zone, notes } = scene;
  const open = incidents.filter(({ state }) => state === 'open');
  const ended = incidents.filter(({ state, resolvedAt = 0 }) => state === 'resolved' && resolvedAt >= notes.since);
  const unproven = ended.filter(isUnseen);
  const resolved = ended.filter((incident) => !isUnseen(incident));
  const recentNews = incidents.flatMap(({ news }) => news).filter((news) => happenedSince(news, notes.since));

  const lines = [
    ...(scene.keepOff ?? []).map(orderLine),
    ...openLines(open, scene),
    ...endedLines(unproven, 'ended without proof', scene),
    backupSummary(notes, recentNews, open),
    ...warningLines(notes, recentNews),
    ...testLines(scene),
    ...silenceLines(scene),
    ...notedLines(notes, 'lines'),
  ];
  if (isWeekly(now, zone)) lines.push(...Object.values(notes.updates), ...adviceLines(scene));
  if (open.length > 0) lines.push('Next: {root}alert list');

  const problems = open.length === 0 ? 'no open problems' : count(open.length, 'open problem');
  return {
    title: `Daily report, cluster ${cluster}: ${problems}`,
    tone: open.length + unproven.length === 0 ? 'good' : 'plain',
    lines,
    details: [...endedLines(resolved, 'resolved', scene), ...notedLines(notes, 'details'), ...oldestCopyLines(scene)],
    picture: scene.backups,
    footer: `${date(now, zone)} · since ${dayAndTime(notes.since, zone)}`,
  };
}

const cardTitle = (incident: Incident, scene: DailyReportScene): string =>
  incidentCard(incident, { ...scene, disabled: new Set() }).title;

/** Each line links to the card of its alert, where the buttons are. */
function openLines(open: readonly Incident[], scene: DailyReportScene): readonly Text[] {
  const lines = open.slice(0, MAX_OPEN_LINES).map((incident) => {
    const { openedAt, held, id } = incident;
    const link = { says: withoutAge(cardTitle(incident, scene)), to: { alert: id } };
    const whyNotPosted = held ? ` (${held})` : '';
    return said`${link}, since ${dayNear(openedAt, scene.now, scene.zone)}${whyNotPosted}`;
  });
  if (open.length > MAX_OPEN_LINES) lines.push(`and ${open.length - MAX_OPEN_LINES} more`);
  return lines;
}

/** An alert that ended before anybody had to be notified appears here for the first time. */
function endedLines(ended: readonly Incident[], how: string, scene: DailyReportScene): readonly string[] {
  const lines = ended.slice(0, MAX_ENDED_LINES).map((incident) => cardTitle(incident, scene));
  if (ended.length > MAX_ENDED_LINES) lines.push(`and ${ended.length - MAX_ENDED_LINES} more ${how}`);
  return lines;
}

/** An incident may go on for days, and what failed the night before last was in the previous report. */
function happenedSince({ at, endedAt = at, startedAt }: News, since: number): boolean {
  const seconds = endedAt ?? startedAt;
  return seconds === undefined || toMs(seconds) >= since;
}

function distinctAffectedGuests(news: readonly News[]) {
  return [...new Map(news.flatMap(badGuests).map((guest) => [guest.vmid, guest])).values()];
}

function backupSummary(notes: Notes, recentNews: readonly News[], open: readonly Incident[]): string {
  const failedRuns = recentNews.filter(({ kind }) => isFailedBackup(kind));
  const failed = distinctAffectedGuests(failedRuns);
  const failedVmids = new Set(failed.map(({ vmid }) => vmid));

  const problems = open.flatMap(openMembers);
  const guestsWith = (kind: News['kind']) => distinctAffectedGuests(problems.filter((news) => news.kind === kind));
  const withoutJob = guestsWith('backup-not-covered');
  const tooOld = guestsWith('backup-too-old').filter(({ vmid }) => !failedVmids.has(vmid));

  // A run in which some guests failed has still backed up the others.
  const okInFailedRuns = failedRuns.flatMap(({ guests = [] }) => guests.filter(({ result }) => result === 'ok'));
  // A guest may have two jobs, one of which failed.
  const backedUp = new Set([...notes.backedUp, ...okInFailedRuns.map(({ vmid }) => vmid)]).difference(failedVmids);
  const successfulRuns = notes.counts['backup-succeeded'] ?? 0;

  const parts: string[] = [];
  if (backedUp.size > 0) parts.push(`${count(backedUp.size, 'guest')} OK`);
  else if (successfulRuns > 0) parts.push(`${count(successfulRuns, 'run')} OK`);
  if (failed.length > 0) parts.push(`${failed.length} FAILED (${guestNames(failed)})`);
  if (tooOld.length > 0) parts.push(`${tooOld.length} too old (${guestNames(tooOld)})`);
  if (withoutJob.length > 0) parts.push(`${withoutJob.length} without a backup job (${guestNames(withoutJob)})`);
  if (parts.length === 0) return 'Backups: none seen';
  return `Backups: ${parts.join(', ')}`;
}

function testLines({ tests = [], zone }: DailyReportScene): readonly string[] {
  if (tests.length === 0) return [];
  const failedFirst = tests.toSorted((a, b) => Number(a.passed) - Number(b.passed) || a.at - b.at);
  const results = failedFirst.map((test) => `${test.guest} ${testResult(test)} (${dayAndTime(test.at, zone)})`);
  return [`Backup tests: ${results.join(', ')}`];
}

function testResult({ passed, checked }: BackupTest): string {
  if (!passed) return 'FAILED';
  return checked ? 'passed' : 'starts, services not checked';
}

function adviceLines({ systems = [] }: DailyReportScene): readonly string[] {
  const advised: string[] = [];
  for (const { title, advice = [] } of systems) {
    if (advice.length > 0) advised.push(`${title} (${advice.length})`);
  }
  if (advised.length === 0) return [];
  return [`Advice on ${advised.join(', ')}: {root}rules check`];
}

/** The oldest replica and the oldest backup show what would be lost if everything failed now. */
function oldestCopyLines({ vitals, now }: DailyReportScene): readonly string[] {
  const { replication, backup } = vitals ?? {};
  const age = (at: number) => `${duration(toSeconds(now) - at)} old`;
  const lines: string[] = [];
  if (replication) lines.push(`Oldest replica: ${replication.job}, ${age(replication.lastSync)}`);
  if (backup) lines.push(`Oldest backup: ${guestName(backup)}, ${age(backup.at)}`);
  return lines;
}

/** A silence with no end is easily forgotten, so every report names it. */
function silenceLines({ silences, nameOf }: DailyReportScene): readonly string[] {
  return silences
    .filter(({ until }) => until === undefined)
    .map((silence) => {
      const { by, reason, id } = silence;
      return `Silenced with no end: ${silenceText(silence)} by ${nameOf(by)}: ${reason} (${id})`;
    });
}

/** Monday's report also has what is posted only once a week, such as available updates. */
export const isWeekly = (now: number, zone: string): boolean => DateTime.fromMillis(now, { zone }).weekday === MONDAY;
