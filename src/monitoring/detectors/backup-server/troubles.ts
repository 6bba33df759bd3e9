import { MINUTE } from '../../../core/time-units.ts';
import type { DetectedNews } from '../step.ts';
import { found, isOver, noDamage, settle } from './damage.ts';
import { type Damage, type Kept, keyOf, type PbsDatastore, type Run, type Trouble, troublesIn } from './memory.ts';
import { badNews, damageOver, gistOf, goodNews, unseenNews } from './news.ts';
import type { PbsLog } from './task-log.ts';

/** Decides which alert a run opens, goes on with or ends. Each job has its own alert, and only that job ends it. */

/** The mail of a run follows the end of its task within this time. */
const MAIL_FOLLOWS_WITHIN = 3 * MINUTE;
const RECENT_RUNS_KEPT = 100;
const MAX_UNREAD_LOGS = 20;

/** `runs` must be in the order in which they ended. */
export function seeRuns(memory: Kept, runs: readonly Run[]): DetectedNews[] {
  for (const run of runs) {
    if (run.good && !run.isUnscheduled) memory.worked[keyOf(run)] = startOf(run);
  }
  return runs.flatMap((run) => {
    const isDuplicate = wasReported(memory, run);
    rememberRun(memory, run);
    const news = run.good ? seeSuccessfulRun(memory, run) : seeFailedRun(memory, run);
    if (isDuplicate) return news.filter(({ phase }) => phase === 'ends');
    return news;
  });
}

const startOf = (run: Run): number => run.startedAt ?? run.at;
const isFromMail = (run: Run): boolean => run.upid === undefined;

const mayBeTaskAndItsMail = (a: Run, b: Run): boolean =>
  isFromMail(a) !== isFromMail(b) && Math.abs(a.at - b.at) <= MAIL_FOLLOWS_WITHIN;

function recentRunKey({ datastore, work, id }: Run): string {
  if (work === 'prune') return `pbs/${datastore}/prune/`;
  return `pbs/${datastore}/${work}/${id}`;
}

function rememberRun(memory: Kept, run: Run): void {
  const { at, good, server } = run;
  const entry = { key: recentRunKey(run), at, good, server, isMail: isFromMail(run) };
  memory.heard = [...memory.heard.slice(1 - RECENT_RUNS_KEPT), entry];
}

function wasReported(memory: Kept, run: Run): boolean {
  const key = recentRunKey(run);
  const isMail = isFromMail(run);
  const isKnown = memory.heard.some((recent) => {
    if (recent.key !== key || recent.server !== run.server || recent.good !== run.good) return false;
    if (recent.isMail !== isMail) return Math.abs(recent.at - run.at) <= MAIL_FOLLOWS_WITHIN;
    // Two tasks are two runs. So are the mails of two prune jobs, which the key does not tell apart.
    return isMail && recent.at === run.at;
  });
  return isKnown && (run.good || findAlert(memory, run) !== undefined);
}

function findAlert(memory: Kept, run: Run): Trouble | undefined {
  const ofSameType = troublesIn(memory, run).filter((alert) => alert.run.work === run.work);
  const withSameId = ofSameType.find((alert) => alert.run.id === run.id);
  if (withSameId || run.work !== 'prune' || run.isUnscheduled) return withSameId;
  return ofSameType.find((alert) => {
    if (run.name !== undefined && alert.names.includes(run.name)) return true;
    // The task of a prune job names its namespace and the mail its job, so only their time joins the two.
    return !run.good && !alert.run.isUnscheduled && mayBeTaskAndItsMail(alert.run, run);
  });
}

function seeFailedRun(memory: Kept, run: Run): DetectedNews[] {
  const hasWorkedSince = (memory.worked[keyOf(run)] ?? 0) >= run.at;
  if (hasWorkedSince && !run.damaged) return [];
  const openAlert = findAlert(memory, run);
  const alert = openAlert ?? { incident: keyOf(run), run, isFailing: false, names: [] };
  if (!openAlert) memory.troubles.push(alert);
  if (run.at >= alert.run.at || (!isFromMail(run) && isFromMail(alert.run))) replaceFailedRun(alert, run);
  if (run.name && !alert.names.includes(run.name)) alert.names.push(run.name);
  if (run.damaged) {
    const runId = run.upid ?? 'mail';
    alert.damage ??= noDamage();
    found(alert.damage, runId, run.damaged);
    if (run.lacksNamespace) found(alert.damage, run.damaged[0] ?? runId, []);
    memory.answered = {};
  }
  if (run.work !== 'gc' && run.work !== 'tape-backup') requestLog(memory, run);
  return [badNews(alert, openAlert ? 'goes-on' : 'opens')];
}

function replaceFailedRun(alert: Trouble, run: Run): void {
  const previous = alert.run;
  if (hasNewReason(previous, run)) alert.newReason = gistOf(run);
  if (isFromMail(run)) {
    // Only the task of a prune job names its namespace.
    const facts = { ...run.facts };
    if (previous.facts.namespace) facts.namespace = previous.facts.namespace;
    alert.run = { ...run, id: previous.id, facts };
  } else {
    alert.run = run;
  }
  alert.isFailing = !run.damaged;
  delete alert.groups;
}

/** The task and the mail of one run may word its reason differently. */
function hasNewReason(previous: Run, run: Run): boolean {
  if (mayBeTaskAndItsMail(previous, run) || run.damaged || !previous.reason || !run.reason) return false;
  return gistOf(previous) !== gistOf(run);
}

function seeSuccessfulRun(memory: Kept, run: Run): DetectedNews[] {
  const damageNews = run.work === 'verify' ? seeSuccessfulVerification(memory, run) : [];
  const alert = findAlert(memory, run);
  // What ran at the same time as the failure is another job.
  if (!alert?.isFailing || startOf(run) < alert.run.at) return [goodNews(run), ...damageNews];
  if (alert.names.length > 0 && run.name === undefined) {
    requestLog(memory, run);
    return [goodNews(run)];
  }
  return [...damageNews, markJobWorking(memory, alert, run) ?? goodNews(run)];
}

/** Any verification may have changed the state of a damaged backup, so the lists are due at once. */
function seeSuccessfulVerification(memory: Kept, run: Run): DetectedNews[] {
  if (!troublesIn(memory, run).some(({ damage }) => damage)) return [];
  memory.answered = {};
  if (run.isUnscheduled && !run.passed) requestLog(memory, run);
  return changeDamage(memory, run, run.at, (damage) => {
    settle(damage, 'passed', (backup) => backup === run.passed);
    damage.unnamed = damage.unnamed.filter((runId) => runId !== run.passed);
  });
}

/** Returns the end of the alert, or undefined while another job or damage keeps it open. */
function markJobWorking(memory: Kept, alert: Trouble, run: Run): DetectedNews | undefined {
  alert.names = alert.names.filter((name) => name !== run.name);
  if (alert.names.length > 0) return undefined;
  alert.isFailing = false;
  if (alert.damage) return undefined;
  closeAlert(memory, alert);
  return goodNews(run, alert.incident);
}

function requestLog(memory: Kept, run: Run): void {
  if (!run.upid) return;
  memory.unread = Object.fromEntries([...Object.entries(memory.unread), [run.upid, run]].slice(-MAX_UNREAD_LOGS));
}

/** Takes in the log of a run that was waited for. */
export function seeLog(memory: Kept, run: Run, log: PbsLog): DetectedNews[] {
  const { upid } = run;
  if (upid === undefined) throw new Error('a run without a UPID has no log');
  const alert = findAlert(memory, run);
  if (!alert) return [];
  if (run.good) {
    if (!alert.isFailing || log.name === undefined || startOf(run) < alert.run.at) return [];
    const end = markJobWorking(memory, alert, { ...run, name: log.name });
    return end ? [end] : [];
  }
  return changeAlert(memory, alert, run.at, () => {
    if (log.name && !alert.names.includes(log.name)) alert.names.push(log.name);
    if (log.damaged.length > 0 || (log.hasDamage && !run.damaged)) {
      alert.damage ??= noDamage();
      found(alert.damage, upid, log.damaged);
    }
    if (upid !== alert.run.upid) return;
    if (log.name && !run.isUnscheduled) alert.run = { ...alert.run, name: log.name };
    if (log.way) alert.way = log.way;
    alert.groups = log.groups;
  });
}

/** Applies what was learnt about a datastore to all damage in it. */
export function changeDamage(
  memory: Kept,
  place: PbsDatastore,
  at: number,
  change: (damage: Damage) => void,
): DetectedNews[] {
  return troublesIn(memory, place).flatMap((alert) => {
    const { damage } = alert;
    if (!damage) return [];
    return changeAlert(memory, alert, at, () => change(damage));
  });
}

/** Applies a change, and returns news only if the alert now reads differently or has ended. */
function changeAlert(memory: Kept, alert: Trouble, at: number, change: () => void): DetectedNews[] {
  const before = JSON.stringify(badNews(alert, 'goes-on'));
  change();
  if (alert.damage && isOver(alert.damage)) {
    if (!alert.isFailing) {
      closeAlert(memory, alert);
      return [damageOver(alert, at)];
    }
    delete alert.damage;
  }
  const news = badNews(alert, 'goes-on');
  return JSON.stringify(news) === before ? [] : [news];
}

/** Ends, without proof, each alert for which `reasonToEnd` returns a text. */
export function lose(memory: Kept, at: number, reasonToEnd: (alert: Trouble) => string | undefined): DetectedNews[] {
  return memory.troubles.flatMap((alert) => {
    const reason = reasonToEnd(alert);
    if (reason === undefined) return [];
    closeAlert(memory, alert);
    return [unseenNews(alert, at, reason)];
  });
}

function closeAlert(memory: Kept, alert: Trouble): void {
  memory.troubles = memory.troubles.filter((other) => other !== alert);
}

/**
 * Earlier releases stored one alert for each datastore and type of job, and no server. It becomes the alert of the job
 * that failed last.
 */
export function adopt(memory: Kept, server: string, datastore: string): void {
  for (const incident of memory.open.filter((key) => key.startsWith(`pbs/${datastore}/`))) {
    const work = incident.split('/')[2] as Run['work'];
    const lastFailure = memory.heard.findLast(({ key, good }) => !good && key.startsWith(`${incident}/`));
    const id = lastFailure?.key.slice(incident.length + 1) ?? '';
    const run: Run = { server, datastore, work, id, good: false, at: lastFailure?.at ?? 0, facts: {} };
    const alert: Trouble = { incident, run, isFailing: work !== 'verify', names: [] };
    if (id === '' && work !== 'gc' && work !== 'prune') alert.run = { ...run, isUnscheduled: true };
    if (work === 'verify') alert.damage = { ...noDamage(), unnamed: [incident] };
    memory.troubles.push(alert);
    memory.open = memory.open.filter((key) => key !== incident);
  }
}
