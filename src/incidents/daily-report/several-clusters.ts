import { describeNowhere } from '../../core/alerts/guests-nowhere.ts';
import { alertSince, cardIdOf, isAboutSilentCluster } from '../../core/alerts/incident.ts';
import { keepOffText } from '../../core/alerts/keep-off.ts';
import { checkedLines } from '../../core/alerts/outcome-text.ts';
import { severityRank } from '../../core/alerts/severity.ts';
import type { Card, CardFile, CardText } from '../../core/chat/card.ts';
import { asCode, cardText, cardTextAsString, cardTextParts, withRoot } from '../../core/text/card-text.ts';
import { countOf, formatDayNear } from '../../core/text/format.ts';
import { visibleLine } from '../../core/text/untrusted.ts';
import {
  type DailyReportFacts,
  isWeeklyReportDay,
  oldestCopyLines,
  openLine,
  openProblems,
  reportFooter,
  reportSections,
} from './card.ts';

/** The daily report of a channel that several clusters share. Problems come first, and what is well takes one line. */

type ClusterReport = ReturnType<typeof reportSections> & { readonly scene: DailyReportFacts };

/** Discord shows 4,096 characters, among them its escapes and the addresses of links. */
const ROOM = 3700;
const LINK_LENGTH = 100;
const FILE_NAME = 'daily-report.txt';

const namesOf = (reports: readonly ClusterReport[]): string => reports.map(({ scene }) => scene.cluster).join(', ');
const isSilent = ({ open, scene }: ClusterReport): boolean => scene.isUnchecked || open.some(isAboutSilentCluster);

export function sharedReportCard(scenes: readonly [DailyReportFacts, ...DailyReportFacts[]]): Card {
  const reports = scenes.map((scene) => ({ ...reportSections(scene), scene }));
  const silent = reports.filter(isSilent);
  const answering = reports.filter((report) => !isSilent(report));
  const doubtful = answering.filter(({ outcomes, scene }) => outcomes.tone !== 'good' || scene.nowhere?.length);
  const healthy = answering.filter((one) => one.open.length + one.unproven.length === 0 && !doubtful.includes(one));
  // Alerts that share a card have one cause.
  const openCount = new Set(reports.flatMap(({ open }) => open.map(cardIdOf))).size;

  const problems = [
    ...withClusters(reports, ({ scene }) => (scene.keepOff ?? []).map((order) => keepOffText(order))),
    ...silentLines(silent),
    ...openLines(reports),
    ...withClusters(reports, ({ scene }) => describeNowhere(scene.nowhere ?? [])),
    ...withClusters(answering, ({ outcomes }) => outcomes.doubts),
    ...withClusters(reports, ({ unproven }) => unproven),
    ...withClusters(reports, ({ remarks }) => remarks),
  ];
  const summary = [
    ...(healthy.length > 0 ? [`No open problems: ${namesOf(healthy)}`] : []),
    ...checkedLines(reports.map(({ outcomes }) => outcomes.counts)),
    ...weeklyLines(reports.filter(({ scene }) => isWeeklyReportDay(scene.now, scene.zone))),
    ...(openCount > 0 ? [cardText`Next: ${asCode('{root}alert list')}`] : []),
  ];
  const details = [
    ...backupLines(reports),
    ...oldestCopies(reports),
    ...withClusters(reports, ({ history, outcomes }) => [...history, ...outcomes.uncompared]),
  ];

  const unknown = silent.length > 0 ? `, ${silent.length} NOT answering` : '';
  const state =
    openCount === 0 && doubtful.length > 0 ? `${doubtful.length} NOT confirmed OK` : openProblems(openCount);
  return {
    title: `Daily report, ${countOf(scenes.length, 'cluster')}${unknown}: ${state}`,
    tone: healthy.length === reports.length ? 'good' : 'plain',
    ...fitIntoRoom(problems, summary, details),
    footer: reportFooter(scenes[0]),
  };
}

/** Each line begins with its cluster. Clusters that have the same words share a line. */
function withClusters(reports: readonly ClusterReport[], linesOf: (report: ClusterReport) => readonly CardText[]) {
  return joinEqualLines(reports.flatMap((report) => linesOf(report).map((text) => ({ report, text }))));
}

function joinEqualLines(lines: readonly { readonly report: ClusterReport; readonly text: CardText }[]): CardText[] {
  return [...Map.groupBy(lines, ({ text }) => cardTextAsString(text)).values()].map((equal) => {
    const names = namesOf([...new Set(equal.map(({ report }) => report))]);
    return cardText`${names}: ${equal[0]?.text ?? ''}`;
  });
}

function silentLines(silent: readonly ClusterReport[]): readonly CardText[] {
  return withClusters(silent, ({ open, scene }) => {
    const alert = open.find(isAboutSilentCluster);
    if (!alert) return ['state unknown, not checked since the bot started'];
    const link = { says: 'no answer', to: { alert: alert.id } };
    return [cardText`${link} since ${formatDayNear(alertSince(alert), scene.now, scene.zone)}, state unknown`];
  });
}

/** The worst come first, and among equals the newest. */
function openLines(reports: readonly ClusterReport[]): readonly CardText[] {
  const open = reports
    .flatMap((report) => report.open.map((alert) => ({ report, alert })))
    .filter(({ alert }) => !isAboutSilentCluster(alert))
    .sort(
      (a, b) => severityRank(b.alert.severity) - severityRank(a.alert.severity) || b.alert.openedAt - a.alert.openedAt,
    );
  return joinEqualLines(
    open.map(({ report, alert }) => {
      const text = openLine(alert, report.scene);
      // An alert that was held back has no card to link to.
      return { report, text: alert.heldFor ? cardTextAsString(text) : text };
    }),
  );
}

/** A cluster whose backups had problems has a line of its own. */
function backupLines(reports: readonly ClusterReport[]): readonly CardText[] {
  const calm = reports.filter(({ backups }) => !backups.hasProblems);
  const counted = calm.filter(({ backups }) => backups.backedUp > 0);
  const guests = counted.reduce((sum, { backups }) => sum + backups.backedUp, 0);
  const others = withClusters(reports, (report) => (counted.includes(report) ? [] : [report.backups.line]));
  if (counted.length === 0) return others;
  return [`Backups: ${countOf(guests, 'guest')} OK in ${countOf(counted.length, 'cluster')}`, ...others];
}

/** On Mondays the report names the clusters for which a command has something to show. */
function weeklyLines(reports: readonly ClusterReport[]): readonly CardText[] {
  const line = (says: string, command: string, hasAny: (scene: DailyReportFacts) => unknown) => {
    const concerned = reports.filter(({ scene }) => hasAny(scene));
    const see = concerned[0] && asCode(`{root}${command} cluster:${concerned[0].scene.cluster}`);
    return see ? [cardText`${says}: ${namesOf(concerned)}. See ${see}`] : [];
  };
  return [
    ...line('Updates wait', 'update list', ({ notes }) => Object.keys(notes.updates).length > 0),
    ...line('Advice on systems', 'rules check', ({ systems }) => systems?.some(({ advice }) => advice?.length)),
    ...line('Backups night by night', 'backup calendar', ({ backups }) => backups),
  ];
}

/** Only the oldest replica and the oldest backup of all clusters are named. */
function oldestCopies(reports: readonly ClusterReport[]): readonly string[] {
  const oldest = (kind: 'replication' | 'backup', timeOf: (scene: DailyReportFacts) => number | undefined) => {
    const known = reports.map(({ scene }) => scene).filter((scene) => timeOf(scene) !== undefined);
    const [scene] = known.sort((a, b) => (timeOf(a) ?? 0) - (timeOf(b) ?? 0));
    if (!scene) return [];
    const lines = oldestCopyLines({ ...scene, vitals: { [kind]: scene.vitals?.[kind] } });
    return lines.map((line) => `${line}, in ${scene.cluster}`);
  };
  return [
    ...oldest('replication', ({ vitals }) => vitals?.replication?.lastSync),
    ...oldest('backup', ({ vitals }) => vitals?.backup?.at),
  ];
}

function lengthOf(text: CardText): number {
  const links = cardTextParts(text).filter((part) => typeof part !== 'string' && 'to' in part);
  const words = cardTextAsString(text);
  // Discord may put a backslash before any sign.
  return words.length + words.replace(/[\w ,]/g, '').length + links.length * LINK_LENGTH;
}

/** The summary always stays. If other lines find no room, the whole report is attached. */
function fitIntoRoom(
  problems: readonly CardText[],
  summary: readonly CardText[],
  details: readonly CardText[],
): Pick<Card, 'lines' | 'details' | 'files'> {
  let room = summary.reduce((left, line) => left - lengthOf(line), ROOM);
  const fits = (line: CardText) => {
    room -= lengthOf(line);
    return room >= 0;
  };
  const [shownProblems, shownDetails] = [problems.filter(fits), details.filter(fits)];
  const leftOut = problems.length + details.length - shownProblems.length - shownDetails.length;
  if (leftOut === 0) return { lines: [...problems, ...summary], details };
  return {
    lines: [...shownProblems, ...summary, `${countOf(leftOut, 'more line')} in ${FILE_NAME}`],
    details: shownDetails,
    files: [reportFile([...problems, ...summary, '', ...details])],
  };
}

/** A file reaches people as it is, so commands stand there without their prefix. */
function reportFile(lines: readonly CardText[]): CardFile {
  const text = lines.map((line) => `${visibleLine(withRoot(cardTextAsString(line), ''))}\n`).join('');
  return { name: FILE_NAME, type: 'text/plain', text };
}
