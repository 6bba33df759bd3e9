import { adviceLines } from '../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { isKind, kindInfo } from '../../core/alerts/news-kinds.ts';
import { MISSING_MOUNTS_KEY } from '../../core/alerts/outcome.ts';
import { asText } from '../../core/basics/json.ts';
import type { Card, CardText, Table } from '../../core/chat/card.ts';
import { withoutProxmoxLinks } from '../../core/chat/proxmox-links.ts';
import { describeSubject } from '../../core/cluster/hung-reads.ts';
import { cardText, cardTextAsString } from '../../core/text/card-text.ts';
import { codeBlock, inDetails } from '../../core/text/folded.ts';
import { listFirstNames } from '../../core/text/format.ts';
import { quoted, vmidAndName } from '../../core/text/parts.ts';
import { namesOfGuests } from '../../core/text/stated.ts';
import { tableLines } from '../../core/text/table.ts';
import { causeOfError } from '../../monitoring/detectors/backups/missed-guests.ts';
import { ENDING_LABELS, incidentEnding } from '../grouping/ending.ts';
import { isSystemNews } from '../grouping/system-groups.ts';
import { isFailedBackup } from '../kinds.ts';
import { shellBlock, titleOf } from '../news-text.ts';

/** Several problems that seem to have one cause share this card, with one title and one table. */

/** The table names this many members and counts the rest. */
const MAX_ROWS = 40;
const MAX_ERRORS = 4;
/** Details has this many later steps. The command of each is checked with a plan. */
const MAX_LATER_STEPS = 6;
/** A shorter reason may stand in each row. */
const LONG_REASON = 60;
const MAX_NAMED = 6;

type ProblemRow = readonly [name: string, reason: string, ...copyTime: string[]];

export function groupCard(
  { state }: Pick<Incident, 'state'>,
  members: readonly News[],
): Pick<Card, 'title' | 'lines' | 'table' | 'code' | 'details'> {
  const open = members
    .filter(({ phase }) => phase !== 'ends')
    .toSorted((a, b) => Number(isRootCause(b)) - Number(isRootCause(a)));
  const ended = members.filter(({ phase }) => phase === 'ends');
  // Each node runs its own part of a backup job, and may report the same error.
  const openRows = [...new Map(open.flatMap(problemRows).map((row) => [row.join(), row])).values()];
  const endedRows = ended.map((news) => [rowName(news), news.unseen ? 'no longer seen' : 'OK again']);
  const sharedError = open.every(({ kind }) => isFailedBackup(kind)) ? sharedReason(openRows) : undefined;
  const repeated = sharedError ? [] : rowsWithLongReason(openRows);
  const isRepeated = (row: ProblemRow) => repeated.some((alike) => alike.includes(row));
  const shownRows = openRows.map((row) => {
    const [name, reason, ...copy] = row;
    if (sharedError) return [name, 'failed'];
    const isAbove = isRepeated(row) || (openRows.length === 1 && reason.length >= LONG_REASON);
    return isAbove && state !== 'resolved' ? [name, 'see above', ...copy] : row;
  });
  const table = membersTable([...shownRows, ...endedRows]);
  if (state === 'resolved' || open.length === 0) return { title: endedGroupTitle(members), lines: [], table };

  const steps = nextSteps(open);
  const okAgainCount = ended.filter(({ unseen }) => !unseen).length;
  if (open.length > 1 && open.every(({ kind }) => kind === 'replication-failed')) {
    const errors = replicationErrors(open);
    const rows = openRows.map(([name, reason, ...copy]) => [
      name,
      errors.quoted.includes(reason) ? 'failed' : reason,
      ...copy,
    ]);
    const jobs = membersTable([...rows, ...endedRows]);
    const lines = [...errors.lines, ...oldestCopyLines(open), ...steps.lines];
    return {
      title: openTitle(open, okAgainCount),
      lines,
      details: tableLines(jobs, jobs.rows.length),
      code: steps.code,
    };
  }
  if (sharedError)
    return { title: openTitle(open, okAgainCount), lines: [sharedError, ...steps.lines], table, code: steps.code };
  const others = openRows.filter((row) => !isRepeated(row)).map(([, reason]) => reason);
  const lines = [
    ...repeated.map(describeLongReason),
    ...commonReasonLines(others, openRows.length),
    ...steps.lines,
    ...repeated
      .flat()
      .slice(0, MAX_ROWS)
      .map(([name, reason]) => inDetails(cardText`${name}: ${quoted(reason)}`)),
  ];
  return { title: openTitle(open, okAgainCount), lines, table, code: steps.code };
}

/** These rows would say the same at length, apart from their figures. So the reason stands once, above the table. */
function rowsWithLongReason(rows: readonly ProblemRow[]): readonly (readonly ProblemRow[])[] {
  const long = rows.filter(([, reason]) => reason.length >= LONG_REASON);
  return [...Map.groupBy(long, ([, reason]) => causeOfError(reason)).values()].filter((alike) => alike.length > 1);
}

function describeLongReason(alike: readonly ProblemRow[]): CardText {
  const names = alike.map(([name]) => name);
  return cardText`${listFirstNames(names, MAX_NAMED)}: ${quoted(alike[0]?.[1] ?? '')}`;
}

/** Each error is quoted once, with the guests that have it. Details has every job, with the time of its copy. */
function replicationErrors(open: readonly News[]): { lines: CardText[]; quoted: string[] } {
  const byError = [...Map.groupBy(open, (news) => causeOfError(shortReason(news))).values()];
  const namesOf = (some: readonly News[]) =>
    namesOfGuests([...new Map(some.flatMap(guestsWithProblem).map((one) => [one.vmid, one])).values()]);
  const shown = byError.slice(0, MAX_ERRORS).map((alike) => ({ alike, error: alike.map(shortReason)[0] ?? '' }));
  const lines = shown.map(({ alike, error }) => {
    const targets = [...new Set(alike.flatMap(({ to }) => to ?? []))].join(', ');
    return cardText`${namesOf(alike)}${targets && ` to ${targets}`}: ${quoted(error)}`;
  });
  const others = byError.slice(MAX_ERRORS).flat();
  if (others.length > 0) lines.push(cardText`With other errors: ${namesOf(others)}`);
  return { lines, quoted: shown.map(({ error }) => error) };
}

/** A failover would lose all that is newer than a guest's copy, so the worst case is named. */
function oldestCopyLines(open: readonly News[]): string[] {
  const [oldest] = open.toSorted((a, b) => (a.facts?.lastSync ?? 0) - (b.facts?.lastSync ?? 0));
  if (!oldest) return [];
  if (!oldest.facts?.copyTime) return [`The time of the copy is not known for ${rowName(oldest)}.`];
  return [`The oldest copy is that of ${describeNewsSubject(oldest)}, from ${oldest.facts.copyTime}.`];
}

/** A cause that all rows have stands once, above the table. */
function sharedReason(rows: readonly (readonly string[])[]): string | undefined {
  const reasons = rows.map(([, reason = '']) => reason);
  return new Set(reasons.map(causeOfError)).size === 1 ? reasons[0] : undefined;
}

function commonReasonLines(reasons: readonly string[], rowCount: number): string[] {
  const alike = Map.groupBy(reasons, (reason) => reason);
  if (alike.size === 1 && reasons.length === rowCount) return [...alike.keys()];
  // A reason that only one member has stands in the table alone.
  const shared = [...alike].filter(([, same]) => same.length > 1).sort(([, a], [, b]) => b.length - a.length);
  return shared.slice(0, 3).map(([reason, same]) => `${same.length} × ${reason}`);
}

/** A member is called OK only when an answer of the cluster has shown that. */
export function endedGroupTitle(members: readonly News[]): string {
  const listNames = (items: readonly News[]) => listFirstNames([...new Set(items.map(describeNewsSubject))], 2);
  const ending = incidentEnding({ state: 'resolved', news: members }) ?? 'resolved';
  if (ending === 'resolved') return `Resolved: ${listNames(members)} are OK again`;
  const okAgain = members.filter(({ phase, unseen }) => phase === 'ends' && !unseen);
  const unproven = members.filter((member) => !okAgain.includes(member));
  const title = `${ENDING_LABELS[ending]}: ${listNames(unproven)}`;
  return okAgain.length === 0 ? title : `${title}; OK again: ${listNames(okAgain)}`;
}

export function membersTable(allRows: Table['rows']): Table {
  const rows = allRows.slice(0, MAX_ROWS);
  if (allRows.length > MAX_ROWS) rows.push([`… ${allRows.length - MAX_ROWS} more`, '']);
  if (rows.every((row) => row.length === 2)) return { columns: ['What', 'State'], rows };
  return {
    columns: ['What', 'State', 'Copy from'],
    rows: rows.map(([name = '', state = '', copy = '']) => [name, state, copy]),
  };
}

/** The cause stands first, as in `Storage NOT AVAILABLE: nfs; Backup FAILED: 103, 117 and 5 more`. */
function openTitle(open: readonly News[], okAgainCount: number): string {
  const byProblem = [...Map.groupBy(open, problemLabel)];
  const parts = byProblem.slice(0, 3).map(([problem, members]) => `${problem}: ${listSubjects(members)}`);
  if (okAgainCount > 0) parts.push(`${okAgainCount} OK again`);
  return parts.join('; ');
}

/** Jobs of one datastore have the same subject, so that only their count shows how many fail. */
function listSubjects(members: readonly News[]): string {
  const names = [...new Set(members.flatMap(subjectNames))];
  const areDatastoreJobs = names.length < members.length && members.every((news) => datastoreTask(news));
  if (areDatastoreJobs) return `${members.length} jobs of ${listFirstNames(names, 2)}`;
  return listFirstNames(names, 2);
}

const isRootCause = ({ kind }: News): boolean => kindInfo(kind).topic === 'storage';

export function problemLabel({ kind, facts }: News): string {
  if (kind === 'storage-full' && Number(facts?.percent) >= 99.5) return 'Storage FULL';
  return kindInfo(kind).label;
}

function subjectNames(news: News): readonly string[] {
  const { facts, incident, jobId, kind, node } = news;
  if (isSystemNews(news)) return [asText(facts?.subject)];
  if (isKind(kind, 'link-down', 'link-up'))
    return [`corosync link ${ALERT_KEYS.corosyncLink.read(incident)?.link ?? incident}`];
  if (kind === 'node-crashed' && node) return [node];
  const hung = ALERT_KEYS.hungRead.read(incident);
  if (hung) return [`${describeSubject(hung.subject).name} on ${hung.node}`];
  const inMaintenance = ALERT_KEYS.datastoreMaintenance.read(incident);
  if (inMaintenance) return [`${inMaintenance.store} on ${inMaintenance.server}`];
  const guests = guestsWithProblem(news);
  if (!isRootCause(news) && guests.length > 0) return guests.map(vmidAndName);
  const isAboutStorage = isRootCause(news) || isKind(kind, 'zfs-degraded', 'zfs-ok');
  const storage = facts?.storage ?? facts?.pool;
  if (isAboutStorage && typeof storage === 'string') return [node ? `${storage} on ${node}` : storage];
  if (node && ALERT_KEYS.runningBackup.read(incident)) return [`backup on ${node}`];
  // The end of an alert about all guests names none of them.
  if (incident === 'backup-age') return ['age of backups'];
  if (incident === MISSING_MOUNTS_KEY) return ['mount points in backups'];
  if (incident === 'backup-coverage') return ['backup coverage'];
  return [datastoreTask(news)?.target ?? facts?.jobName ?? jobId ?? ALERT_KEYS.any.read(incident)?.subject ?? incident];
}

/** Names the guests, storage, link or job that the news is about. */
export const describeNewsSubject = (news: News): string => listFirstNames(subjectNames(news), 2);

function datastoreTask({ facts }: News) {
  if (facts?.datastore === undefined) return undefined;
  return facts.work ?? { task: 'Backup server', target: `datastore ${facts.datastore}` };
}

/** One datastore may have several rows, so each names its task, and so may a guest with several replicas. */
function rowName(news: News): string {
  if (kindInfo(news.kind).topic === 'replication' && news.to) return `${describeNewsSubject(news)} to ${news.to}`;
  const { task, target } = datastoreTask(news) ?? {};
  if (!task || !target) return describeNewsSubject(news);
  return news.jobId ? `${task} ${news.jobId}, ${target}` : `${task}, ${target}`;
}

/** Each guest whose backup failed has its own row, with its own reason. */
function problemRows(news: News): readonly ProblemRow[] {
  if (news.facts?.copyTime) return [[rowName(news), shortReason(news), news.facts.copyTime]];
  const guests = guestsWithProblem(news);
  if (!isFailedBackup(news.kind) || guests.length === 0) return [[rowName(news), shortReason(news)]];
  return guests.map((guest) => [vmidAndName(guest), guest.error ?? shortReason(news)]);
}

/** What follows from a cause needs no step of its own, unless all of it asks for one action, which then covers the cause. */
function membersToActOn(open: readonly News[]): readonly News[] {
  const causes = open.filter((news) => isRootCause(news) && news.advice);
  const others = open.filter((news) => !isRootCause(news));
  const action = others[0]?.advice?.id;
  const isOneAction = action !== undefined && others.every(({ advice }) => advice?.id === action);
  return causes.length === 0 || (causes.length === 1 && isOneAction) ? others : causes;
}

export const isKeptOff = ({ advice }: News): boolean => advice?.id === 'keep-off';

/**
 * Members with the same step share it. The card has the first step, and Details the others. An order to keep a node off
 * comes before it, where a pager never cuts it.
 */
function nextSteps(open: readonly News[]): { lines: CardText[]; code: string[] | undefined } {
  const members = [...new Set([...open.filter(isKeptOff), ...membersToActOn(open)])];
  const urgentFirst = members
    .filter(({ advice }) => advice)
    .toSorted((a, b) => Number(isUrgent(b)) - Number(isUrgent(a)));
  const steps = [
    ...Map.groupBy(urgentFirst, ({ advice }) => adviceLines(advice).map(cardTextAsString).join('\n')).values(),
  ];
  const linesOf = (sharing: readonly News[]) => {
    const label = sharing.length === members.length ? undefined : `Next for ${listSubjects(sharing)}: `;
    const step = adviceLines(sharing[0]?.advice, label);
    return sharing.length > 1 ? step.map(withoutProxmoxLinks) : step;
  };
  const blocksOf = (sharing: readonly News[]) => [...new Set(sharing.flatMap((news) => shellBlock([news]) ?? []))];
  const orders = steps.filter((sharing) => sharing.some(isKeptOff));
  const [first = [], ...later] = steps.filter((sharing) => !orders.includes(sharing));
  const folded = later.slice(0, MAX_LATER_STEPS);
  const [block, ...otherBlocks] = blocksOf(first);
  const lines = [...orders, first].flatMap(linesOf);
  if (later.length > 0) lines.push(`The steps for ${listSubjects(later.flat())} follow here when this is done.`);
  lines.push(
    ...folded.flatMap(linesOf).map(inDetails),
    ...[...otherBlocks, ...folded.flatMap(blocksOf)].map((one) => codeBlock(one)),
  );
  return { lines, code: block === undefined ? undefined : [block] };
}

const isUrgent = ({ advice }: News): boolean => advice?.urgent !== undefined;

function shortReason(news: News): string {
  const guestError = guestsWithProblem(news).find((guest) => guest.error)?.error;
  if (guestError) return guestError;
  // The error of a replication is mostly a whole command line.
  if (news.kind === 'replication-failed' && news.facts?.reason) return news.facts.reason;
  return news.facts?.error ?? news.facts?.reason ?? titleOf(news);
}
