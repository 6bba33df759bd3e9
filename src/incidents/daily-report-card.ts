import { DateTime } from 'luxon';
import type { Card, Text } from '../core/card.ts';
import { type Incident, type Silence, silenceText } from '../core/incident.ts';
import { type KeepOff, orderLine } from '../core/keep-off.ts';
import type { News } from '../core/news.ts';
import type { BackupCalendar } from '../core/picture.ts';
import type { SystemReport } from '../core/systems.ts';
import { count, date, dayAndTime, dayNear, duration } from '../core/text/format.ts';
import { said } from '../core/text/said.ts';
import { guestName, guestNames } from '../monitoring/detectors/guest-names.ts';
import { incidentCard, withoutAge } from './card.ts';
import { type Notes, notedLines, warningLines } from './daily-report-notes.ts';
import { isUnseen } from './ending.ts';
import { openMembers } from './group.ts';
import { badGuests, isFailedBackup } from './kinds.ts';
import type { Vitals } from './parts.ts';

/** The daily report: what is open, how the backups went, and what is easily forgotten. */

const MONDAY = 1;
const OPEN = 5;
const RESOLVED = 8;

export interface BackupTest {
  /** `103 nutrition` */
  readonly guest: string;
  readonly passed: boolean;
  /** Also that its services run, not only that it starts. */
  readonly checked: boolean;
  /** Epoch milliseconds. */
  readonly at: number;
}

export interface DailyReportScene {
  readonly cluster: string;
  readonly zone: string;
  readonly now: number;
  readonly notes: Notes;
  /** Open, and those that were resolved since the last daily report. */
  readonly incidents: readonly Incident[];
  readonly silences: readonly Silence[];
  readonly keepOff?: readonly KeepOff[];
  readonly vitals?: Vitals;
  /** Backups that were restored to see whether that works, since the last daily report. */
  readonly tests?: readonly BackupTest[];
  /** On Mondays. */
  readonly backups?: BackupCalendar | undefined;
  readonly systems?: readonly SystemReport[] | undefined;
  readonly nameOf: (person: string) => string;
}

export function dailyReportCard(scene: DailyReportScene): Card {
  const { cluster, incidents, now, zone, notes } = scene;
  const open = incidents.filter(({ state }) => state === 'open');
  const resolved = incidents.filter(({ state, resolvedAt = 0 }) => state === 'resolved' && resolvedAt >= notes.since);
  const unseen = resolved.filter(isUnseen);
  const recent = incidents.flatMap(({ news }) => news.filter((one) => isSince(one, notes.since)));
  const day = date(now, zone);
  return {
    title: `Daily report, cluster ${cluster}: ${open.length === 0 ? 'no open problems' : count(open.length, 'open problem')}`,
    tone: open.length + unseen.length === 0 ? 'good' : 'plain',
    lines: [
      ...(scene.keepOff ?? []).map(orderLine),
      ...openLines(open, scene),
      ...endedLines(unseen, 'ended without proof', scene),
      ...backupLines(scene),
      ...warningLines(notes, recent),
      ...testLines(scene),
      ...silenceLines(scene),
      ...notedLines(notes, 'lines'),
      ...(isWeekly(now, zone) ? [...Object.values(notes.updates), ...adviceLines(scene)] : []),
      ...(open.length > 0 ? ['Next: {root}alert list'] : []),
    ],
    details: [
      ...endedLines(
        resolved.filter((one) => !isUnseen(one)),
        'resolved',
        scene,
      ),
      ...notedLines(notes, 'details'),
      ...oldestLines(scene),
    ],
    ...(scene.backups ? { picture: scene.backups } : {}),
    footer: `${day} · since ${dayAndTime(notes.since, zone)}`,
  };
}

/** Each leads to its card, where the buttons are. */
function openLines(open: readonly Incident[], scene: DailyReportScene): readonly Text[] {
  const lines = open.slice(0, OPEN).map((incident) => {
    const { openedAt, held, id } = incident;
    const { title } = incidentCard(incident, { ...scene, disabled: new Set() });
    const link = { says: withoutAge(title), to: { alert: id } };
    return said`${link}, since ${dayNear(openedAt, scene.now, scene.zone)}${held ? ` (${held})` : ''}`;
  });
  return open.length > OPEN ? [...lines, `and ${open.length - OPEN} more`] : lines;
}

/** What was over before anybody had to know of it is read here first. */
function endedLines(ended: readonly Incident[], how: string, scene: DailyReportScene): readonly string[] {
  const titles = ended.slice(0, RESOLVED).map((one) => incidentCard(one, { ...scene, disabled: new Set() }).title);
  const more = ended.length - titles.length;
  return [...titles, ...(more > 0 ? [`and ${more} more ${how}`] : [])];
}

/** An incident may go on for days: what failed the night before last was told then. */
function isSince({ at, endedAt = at, startedAt }: News, since: number): boolean {
  const when = endedAt ?? startedAt;
  return when === undefined || when * 1000 >= since;
}

/** ok, failed, missing. */
function backupLines({ notes, incidents }: DailyReportScene): readonly string[] {
  const runs = incidents.flatMap(({ news }) =>
    news.filter((one) => isFailedBackup(one.kind) && isSince(one, notes.since)),
  );
  const guests = (news: readonly News[]) => [
    ...new Map(news.flatMap(badGuests).map((one) => [one.vmid, one])).values(),
  ];
  const failed = guests(runs);
  const still = incidents.filter(({ state }) => state === 'open').flatMap(openMembers);
  const missing = guests(still.filter(({ kind }) => kind === 'backup-not-covered'));
  const isFailed = ({ vmid }: { readonly vmid: number }) => failed.some((one) => one.vmid === vmid);
  const old = guests(still.filter(({ kind }) => kind === 'backup-too-old')).filter((one) => !isFailed(one));
  // Of a run in which some failed, the others are fine.
  const fine = runs.flatMap(({ guests = [] }) => guests.filter(({ result }) => result === 'ok'));
  // A guest may have two jobs, one of which failed.
  const backedUp = [...new Set([...notes.backedUp, ...fine.map(({ vmid }) => vmid)])].filter(
    (vmid) => !isFailed({ vmid }),
  );
  const runs_ = notes.counts['backup-succeeded'] ?? 0;
  const parts = [
    ...(backedUp.length > 0
      ? [`${count(backedUp.length, 'guest')} OK`]
      : runs_ > 0
        ? [`${count(runs_, 'run')} OK`]
        : []),
    ...(failed.length > 0 ? [`${failed.length} FAILED (${guestNames(failed)})`] : []),
    ...(old.length > 0 ? [`${old.length} too old (${guestNames(old)})`] : []),
    ...(missing.length > 0 ? [`${missing.length} without a backup job (${guestNames(missing)})`] : []),
  ];
  return [`Backups: ${parts.length > 0 ? parts.join(', ') : 'none seen'}`];
}

/** Those that failed first. */
function testLines({ tests = [], zone }: DailyReportScene): readonly string[] {
  const results = tests
    .toSorted((a, b) => Number(a.passed) - Number(b.passed) || a.at - b.at)
    .map(({ at, checked, guest, passed }) => {
      const result = !passed ? 'FAILED' : checked ? 'passed' : 'starts, services not checked';
      return `${guest} ${result} (${dayAndTime(at, zone)})`;
    });
  return results.length > 0 ? [`Backup tests: ${results.join(', ')}`] : [];
}

function adviceLines({ systems = [] }: DailyReportScene): readonly string[] {
  const some = systems.flatMap(({ title, advice = [] }) => (advice.length > 0 ? [`${title} (${advice.length})`] : []));
  return some.length > 0 ? [`Advice on ${some.join(', ')}: {root}rules check`] : [];
}

/** What would be lost if everything failed now. */
function oldestLines({ vitals, now }: DailyReportScene): readonly string[] {
  const { replication, backup } = vitals ?? {};
  const age = (at: number) => `${duration(now / 1000 - at)} old`;
  return [
    ...(replication ? [`Oldest replica: ${replication.job}, ${age(replication.lastSync)}`] : []),
    ...(backup ? [`Oldest backup: ${guestName(backup)}, ${age(backup.at)}`] : []),
  ];
}

/** A silence without an end is easily forgotten: it stands here every day. */
function silenceLines({ silences, nameOf }: DailyReportScene): readonly string[] {
  return silences
    .filter(({ until }) => until === undefined)
    .map((one) => `Silenced with no end: ${silenceText(one)} by ${nameOf(one.by)}: ${one.reason} (${one.id})`);
}

/** Updates are posted once a week. */
export const isWeekly = (now: number, zone: string): boolean => DateTime.fromMillis(now, { zone }).weekday === MONDAY;
