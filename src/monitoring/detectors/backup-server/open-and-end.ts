import { gistOfFailure } from '../../../core/alerts/failure-gist.ts';
import type { DetectedNews } from '../../../core/alerts/news.ts';
import { DAY, HOUR, MINUTE } from '../../../core/basics/time-units.ts';
import { addDamagedBackups, blankDamage, clearDamagedBackups, isDamageCleared, noteFoundDamage } from './damage.ts';
import {
  alertsOfDatastore,
  type BackupDamage,
  PBS_JOB_GRACE,
  type PbsAlert,
  type PbsDatastore,
  type PbsJob,
  type PbsMemory,
  type PbsRun,
  pbsJobKey,
} from './memory.ts';
import { damageClearedNews, pbsFailureNews, pbsNoLongerSeenNews, pbsSuccessNews } from './news.ts';
import type { PbsLog } from './task-log.ts';

/** Decides which alert a run opens, goes on with or ends. Each job has its own alert, and only that job ends it. */

/** The mail of a run follows the end of its task within this time. */
const MAIL_FOLLOWS_WITHIN = 3 * MINUTE;
const RECENT_RUNS_KEPT = 100;
const MAX_UNREAD_LOGS = 20;
const MAX_WARNING_LENGTH = 400;
/** This status names no cause. */
const SOME_GROUPS_FAILED = /sync failed with some errors/i;

/** `runs` must be in the order in which they ended. */
export function seePbsRuns(memory: PbsMemory, runs: readonly PbsRun[], at: number): DetectedNews[] {
  for (const run of runs) {
    if (run.good && !run.isUnscheduled) memory.worked[pbsJobKey(run)] = startOf(run);
  }
  return runs.flatMap((run) => {
    const isDuplicate = wasReported(memory, run);
    rememberRun(memory, run);
    const news = run.good ? seeSuccessfulRun(memory, run) : seeFailedRun(memory, run, at);
    if (isDuplicate) return news.filter(({ phase }) => phase === 'ends');
    return news;
  });
}

const startOf = (run: PbsRun): number => run.startedAt ?? run.at;
const isFromMail = (run: PbsRun): boolean => run.upid === undefined;

const mayBeTaskAndItsMail = (a: PbsRun, b: PbsRun): boolean =>
  isFromMail(a) !== isFromMail(b) && Math.abs(a.at - b.at) <= MAIL_FOLLOWS_WITHIN;

function recentRunKey({ datastore, work, id }: PbsRun): string {
  if (work === 'prune') return `pbs/${datastore}/prune/`;
  return `pbs/${datastore}/${work}/${id}`;
}

function rememberRun(memory: PbsMemory, run: PbsRun): void {
  const { at, good, server } = run;
  const entry = { key: recentRunKey(run), at, good, server, isMail: isFromMail(run) };
  memory.heard = [...memory.heard.slice(1 - RECENT_RUNS_KEPT), entry];
}

function wasReported(memory: PbsMemory, run: PbsRun): boolean {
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

function findAlert(memory: PbsMemory, run: PbsRun): PbsAlert | undefined {
  const ofSameType = alertsOfDatastore(memory, run).filter((alert) => alert.run.work === run.work);
  const withSameId = ofSameType.find((alert) => alert.run.id === run.id);
  if (withSameId || run.work !== 'prune' || run.isUnscheduled) return withSameId;
  return ofSameType.find((alert) => {
    if (run.name !== undefined && alert.names.includes(run.name)) return true;
    // The task of a prune job names its namespace and the mail its job, so only their time joins the two.
    return !run.good && !alert.run.isUnscheduled && mayBeTaskAndItsMail(alert.run, run);
  });
}

function seeFailedRun(memory: PbsMemory, run: PbsRun, at: number): DetectedNews[] {
  // The mail of a run with warnings calls it successful, and may have come first.
  const hasWorkedSince = (memory.worked[pbsJobKey(run)] ?? 0) >= run.at + (run.doubtful ? MAIL_FOLLOWS_WITHIN : 0);
  if (hasWorkedSince && !run.damaged) return [];
  return !findAlert(memory, run) && holdBack(memory, run, at) ? [] : reportFailedRun(memory, run);
}

/** A sync or a prune ends like this also when it only skipped a backup that was in use. */
const mayHaveMetBackupInUse = ({ work, doubtful, reason = '', isUnscheduled }: PbsRun): boolean =>
  !isUnscheduled && (work === 'prune' ? doubtful === true : work === 'sync' && SOME_GROUPS_FAILED.test(reason));

/** Returns whether the failure waits for its log. That of the next run never does. */
function holdBack(memory: PbsMemory, run: PbsRun, at: number): boolean {
  const key = pbsJobKey(run);
  const earlier = memory.held[key]?.run;
  const isSameRun =
    earlier && (mayBeTaskAndItsMail(earlier, run) || (earlier.upid === run.upid && earlier.at === run.at));
  if (isSameRun && !isFromMail(earlier)) return true;
  const isLogExpected = !isFromMail(run) || `${run.server}/${run.work}` in memory.jobsListed;
  delete memory.held[key];
  if ((earlier && !isSameRun) || !isLogExpected || !mayHaveMetBackupInUse(run)) return false;
  memory.held[key] = { run, until: at + MAIL_FOLLOWS_WITHIN };
  requestLog(memory, run);
  return true;
}

/** Posts the failures whose log, or whose next run, has not come in time. `via` is the server that has just answered. */
export function releaseHeldPbsRuns(memory: PbsMemory, at: number, via?: string): DetectedNews[] {
  return Object.entries(memory.held).flatMap(([key, { run, until, isInUse }]) => {
    // A server may be polled rarely, and the task of a mail comes only with the next poll.
    const awaitsAnswer = isInUse || (isFromMail(run) && at < until + HOUR);
    if (at < until || (awaitsAnswer && via !== `pbs:${run.server}`)) return [];
    delete memory.held[key];
    return reportFailedRun(memory, run);
  });
}

function seeLogOfHeldRun(memory: PbsMemory, run: PbsRun, log: PbsLog): DetectedNews[] {
  const key = pbsJobKey(run);
  if (log.metOnlyBackupsInUse) {
    const pause = memory.jobs[pbsJobKey({ ...run, id: log.name ?? run.id })]?.listing?.pause ?? DAY;
    memory.held[key] = { run, until: run.at + pause + PBS_JOB_GRACE, isInUse: true };
    return [];
  }
  delete memory.held[key];
  const news = [...reportFailedRun(memory, run), ...seePbsRunLog(memory, run, log)];
  delete memory.unread[run.upid ?? ''];
  return news.slice(-1).map((newest) => ({ ...newest, phase: 'opens' }));
}

function reportFailedRun(memory: PbsMemory, run: PbsRun): DetectedNews[] {
  const openAlert = findAlert(memory, run);
  const alert = openAlert ?? { incident: pbsJobKey(run), run, isFailing: false, names: [] };
  if (!openAlert) memory.troubles.push(alert);
  if (run.at >= alert.run.at || (!isFromMail(run) && isFromMail(alert.run))) replaceFailedRun(alert, run);
  if (run.name && !alert.names.includes(run.name)) alert.names.push(run.name);
  if (run.damaged) {
    const runId = run.upid ?? 'mail';
    alert.damage ??= blankDamage();
    noteFoundDamage(alert.damage, runId, run.damaged);
    if (run.lacksNamespace) noteFoundDamage(alert.damage, run.damaged[0] ?? runId, []);
    memory.answered = {};
  }
  if (run.work === 'gc' ? run.doubtful : run.work !== 'tape-backup') requestLog(memory, run);
  return [pbsFailureNews(alert, openAlert ? 'goes-on' : 'opens')];
}

/** Takes in damage that only a list of backups shows. That says nothing of whether the job works. */
export function seeListedDamage(memory: PbsMemory, job: PbsJob, damaged: readonly string[], at: number): DetectedNews {
  const run: PbsRun = { ...job, good: false, at, facts: {} };
  const openAlert = findAlert(memory, run);
  const alert = openAlert ?? { incident: pbsJobKey(run), run, isFailing: false, names: [] };
  if (!openAlert) memory.troubles.push(alert);
  alert.damage ??= blankDamage();
  addDamagedBackups(alert.damage, damaged);
  return pbsFailureNews(alert, openAlert ? 'goes-on' : 'opens');
}

function replaceFailedRun(alert: PbsAlert, run: PbsRun): void {
  const previous = alert.run;
  if (hasNewReason(previous, run)) alert.newReason = gistOfFailure(run.reason ?? '');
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
  delete alert.otherErrors;
  if (!run.doubtful || run.work === 'sync') delete alert.warning;
}

/** The task and the mail of one run may word its reason differently. */
function hasNewReason(previous: PbsRun, run: PbsRun): boolean {
  if (mayBeTaskAndItsMail(previous, run) || run.damaged || !previous.reason || !run.reason) return false;
  return gistOfFailure(previous.reason) !== gistOfFailure(run.reason);
}

function seeSuccessfulRun(memory: PbsMemory, run: PbsRun): DetectedNews[] {
  const held = memory.held[pbsJobKey(run)];
  if (held && startOf(run) >= held.run.at && !(held.run.doubtful && isFromMail(run)))
    delete memory.held[pbsJobKey(run)];
  const damageNews = run.work === 'verify' ? seeSuccessfulVerification(memory, run) : [];
  const alert = findAlert(memory, run);
  // A mail does not tell of warnings, so only a task shows that they have ended.
  const isAboutWarnings = alert?.withMissingChunks || (alert?.run.doubtful && !isFromMail(alert.run));
  if (isAboutWarnings && isFromMail(run)) return damageNews;
  // What ran at the same time as the failure is another job.
  if (!alert?.isFailing || startOf(run) < alert.run.at) return [pbsSuccessNews(run), ...damageNews];
  if (alert.names.length > 0 && run.name === undefined) {
    requestLog(memory, run);
    return [pbsSuccessNews(run)];
  }
  return [...damageNews, markJobWorking(memory, alert, run) ?? pbsSuccessNews(run)];
}

/** Any verification may have changed the state of a damaged backup, so the lists are due at once. */
function seeSuccessfulVerification(memory: PbsMemory, run: PbsRun): DetectedNews[] {
  if (!alertsOfDatastore(memory, run).some(({ damage }) => damage)) return [];
  memory.answered = {};
  if (run.isUnscheduled && !run.passed) requestLog(memory, run);
  return changeDatastoreDamage(memory, run, run.at, (damage) => {
    clearDamagedBackups(damage, 'passed', (backup) => backup === run.passed);
    damage.unnamed = damage.unnamed.filter((runId) => runId !== run.passed);
  });
}

/** Returns the end of the alert, or undefined while another job or damage keeps it open. */
function markJobWorking(memory: PbsMemory, alert: PbsAlert, run: PbsRun): DetectedNews | undefined {
  alert.names = alert.names.filter((name) => name !== run.name);
  if (alert.names.length > 0) return undefined;
  alert.isFailing = false;
  if (alert.damage) return undefined;
  closeAlert(memory, alert);
  return pbsSuccessNews(run, alert.incident);
}

function requestLog(memory: PbsMemory, run: PbsRun): void {
  if (!run.upid) return;
  memory.unread = Object.fromEntries([...Object.entries(memory.unread), [run.upid, run]].slice(-MAX_UNREAD_LOGS));
}

/** Takes in the log of a run that was waited for. */
export function seePbsRunLog(memory: PbsMemory, run: PbsRun, log: PbsLog): DetectedNews[] {
  const { upid } = run;
  if (upid === undefined) throw new Error('a run without a UPID has no log');
  if (memory.held[pbsJobKey(run)]?.run.upid === upid) return seeLogOfHeldRun(memory, run, log);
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
      alert.damage ??= blankDamage();
      noteFoundDamage(alert.damage, upid, log.damaged);
    }
    if (log.withMissingChunks.length > 0)
      alert.withMissingChunks = [...new Set([...(alert.withMissingChunks ?? []), ...log.withMissingChunks])];
    // Each run misses the same chunks again, which says nothing against a backup that was verified in between.
    if (log.missingChunks.some((digest) => !alert.lostChunks?.digests.includes(digest)))
      alert.lostChunks = { digests: log.missingChunks, foundAt: Math.max(run.at, alert.lostChunks?.foundAt ?? 0) };
    if (upid !== alert.run.upid) return;
    if (run.doubtful || SOME_GROUPS_FAILED.test(run.reason ?? ''))
      alert.warning = log.warning?.slice(0, MAX_WARNING_LENGTH);
    if (log.name && !run.isUnscheduled) alert.run = { ...alert.run, name: log.name };
    if (log.way) alert.way = log.way;
    alert.groups = log.groups;
    if (run.work === 'sync') alert.otherErrors = log.otherErrors.map((line) => line.slice(0, MAX_WARNING_LENGTH));
  });
}

export function changeDatastoreDamage(
  memory: PbsMemory,
  place: PbsDatastore,
  at: number,
  change: (damage: BackupDamage) => void,
): DetectedNews[] {
  return alertsOfDatastore(memory, place).flatMap((alert) => {
    const { damage } = alert;
    if (!damage) return [];
    return changeAlert(memory, alert, at, () => change(damage));
  });
}

/** Applies a change, and returns news only if the alert now reads differently or has ended. */
function changeAlert(memory: PbsMemory, alert: PbsAlert, at: number, change: () => void): DetectedNews[] {
  const before = JSON.stringify(pbsFailureNews(alert, 'goes-on'));
  change();
  if (alert.damage && isDamageCleared(alert.damage)) {
    if (!alert.isFailing) {
      closeAlert(memory, alert);
      return [damageClearedNews(alert, at)];
    }
    delete alert.damage;
  }
  const news = pbsFailureNews(alert, 'goes-on');
  return JSON.stringify(news) === before ? [] : [news];
}

/** Ends, without proof, each alert for which `reasonToEnd` returns a text. */
export function endPbsAlertsWithoutProof(
  memory: PbsMemory,
  at: number,
  reasonToEnd: (alert: PbsAlert) => string | undefined,
): DetectedNews[] {
  return memory.troubles.flatMap((alert) => {
    const reason = reasonToEnd(alert);
    if (reason === undefined) return [];
    closeAlert(memory, alert);
    return [pbsNoLongerSeenNews(alert, at, reason)];
  });
}

function closeAlert(memory: PbsMemory, alert: PbsAlert): void {
  memory.troubles = memory.troubles.filter((other) => other !== alert);
}

/**
 * Earlier releases stored one alert for each datastore and type of job, and no server. It becomes the alert of the job
 * that failed last.
 */
export function upgradeOldPbsAlerts(memory: PbsMemory, server: string, datastore: string): void {
  for (const incident of memory.open.filter((key) => key.startsWith(`pbs/${datastore}/`))) {
    const work = incident.split('/')[2] as PbsRun['work'];
    const lastFailure = memory.heard.findLast(({ key, good }) => !good && key.startsWith(`${incident}/`));
    const id = lastFailure?.key.slice(incident.length + 1) ?? '';
    const run: PbsRun = { server, datastore, work, id, good: false, at: lastFailure?.at ?? 0, facts: {} };
    const alert: PbsAlert = { incident, run, isFailing: work !== 'verify', names: [] };
    if (id === '' && work !== 'gc' && work !== 'prune') alert.run = { ...run, isUnscheduled: true };
    if (work === 'verify') alert.damage = { ...blankDamage(), unnamed: [incident] };
    memory.troubles.push(alert);
    memory.open = memory.open.filter((key) => key !== incident);
  }
}
