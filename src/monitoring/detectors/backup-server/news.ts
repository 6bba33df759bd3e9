import { worded } from '../../../core/alerts/advice.ts';
import { NO_SPACE, UNREACHABLE } from '../../../core/alerts/failure-gist.ts';
import { type DetectedNews, endFields, type NewsKind, NO_LONGER_SEEN, PROVEN_WELL } from '../../../core/alerts/news.ts';
import type { FactsToReport } from '../../../core/alerts/news-kinds.ts';
import { REPAIR_ORDER } from '../../../core/backups/usable-backups.ts';
import type { Advice, CardText } from '../../../core/chat/card.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { capitalize, countOf, listFirstNames } from '../../../core/text/format.ts';
import { quoted } from '../../../core/text/parts.ts';
import {
  type BackupDamage,
  type NamedPbsJob,
  type PbsAlert,
  type PbsJobType,
  type PbsRun,
  pbsDatastoreKey,
  pbsJobKey,
} from './memory.ts';

export const NEWS_KIND: Readonly<Record<PbsJobType, { readonly ok: NewsKind; readonly failed: NewsKind }>> = {
  verify: { ok: 'backup-verify-finished', failed: 'backup-verify-failed' },
  prune: { ok: 'datastore-prune-finished', failed: 'datastore-prune-failed' },
  gc: { ok: 'datastore-gc-finished', failed: 'datastore-gc-failed' },
  sync: { ok: 'backup-sync-finished', failed: 'backup-sync-failed' },
  'tape-backup': { ok: 'backup-succeeded', failed: 'backup-failed' },
};

export const JOB_TITLE: Readonly<Record<PbsJobType, string>> = {
  verify: 'Verification',
  prune: 'Prune',
  gc: 'Garbage collection',
  sync: 'Sync',
  'tape-backup': 'Tape backup',
};

const MAX_BACKUPS_ON_CARD = 3;
export const MAX_GROUPS_ON_CARD = 8;
const MAX_BACKUPS_IN_FACTS = 50;

export function describeDatastore(
  { datastore, facts: { remote, namespace } }: NamedPbsJob,
  direction?: string,
): string {
  if (typeof namespace === 'string') return `datastore ${datastore}, namespace ${namespace}`;
  if (direction) return `datastore ${datastore} ${direction}`;
  if (typeof remote === 'string') return `datastore ${datastore} with ${remote}`;
  return `datastore ${datastore}`;
}

export function jobName({ id, name, work, isUnscheduled }: NamedPbsJob): string | null {
  if (isUnscheduled) return null;
  // The id of a prune job is only its namespace.
  if (work === 'prune') return name || null;
  return id || null;
}

function timesAndJob(run: PbsRun) {
  const { at, startedAt } = run;
  return { at, startedAt, endedAt: startedAt === undefined ? undefined : at, jobId: jobName(run) };
}

export function runFacts(run: NamedPbsJob, way?: string): FactsToReport<'backup-verify-failed'> {
  const work = { task: JOB_TITLE[run.work], target: describeDatastore(run, way) };
  return { server: run.server, datastore: run.datastore, ...run.facts, work };
}

/** The news of a successful run are a note, or the end of the alert `endedIncident`. */
export function pbsSuccessNews(run: PbsRun, endedIncident?: string): DetectedNews {
  const { work, doubtful, facts } = run;
  const result = doubtful ? 'done with warnings' : 'OK';
  const lines = typeof facts.stillBadChunks === 'number' ? [`${facts.stillBadChunks} chunks are damaged.`] : [];
  return {
    kind: NEWS_KIND[work].ok,
    severity: doubtful ? 'warning' : 'info',
    ...(endedIncident ? PROVEN_WELL : { phase: 'note' }),
    // Under the key of the job, "Verification OK" would stand in the thread of backups that are still damaged.
    incident: endedIncident ?? `${pbsJobKey(run)}/ran`,
    ...timesAndJob(run),
    ...worded(`${JOB_TITLE[work]} ${result}: ${describeDatastore(run)}`, lines),
    facts: runFacts(run),
  };
}

export function pbsFailureNews(alert: PbsAlert, phase: 'opens' | 'goes-on'): DetectedNews {
  const { incident, run, way, damage, withMissingChunks, otherErrors = [] } = alert;
  const reason = describeReason(alert);
  const title = `${JOB_TITLE[run.work]} ${describeOutcome(alert)}: ${describeDatastore(run, way)}`;
  const lines: CardText[] = reason ? [[quoted(capitalize(reason))]] : [];
  for (const error of otherErrors) if (!reason || !error.endsWith(reason)) lines.push([quoted(error)]);
  if (withMissingChunks) {
    const names = quoted(listFirstNames(withMissingChunks.toReversed(), MAX_BACKUPS_ON_CARD));
    lines.unshift(
      cardText`Chunks are missing from ${names}. Other backups may need the same chunks, including new ones, so none counts until it passes a new verification or test.`,
    );
  }

  const [direction] = way?.split(' ') ?? [];
  const snapshots = damage?.backups.length ? damage.backups.slice(0, MAX_BACKUPS_IN_FACTS) : undefined;
  return {
    kind: NEWS_KIND[run.work].failed,
    severity: run.doubtful && !withMissingChunks ? 'warning' : 'error',
    phase,
    incident,
    ...timesAndJob(run),
    cause: sharedCause(run) ?? incident,
    parts: partsAddedLater(alert),
    ...worded(title, lines, failureAdvice(alert)),
    facts: { ...runFacts(run, way), reason: reason || undefined, direction, snapshots },
  };
}

function describeOutcome({ run, withMissingChunks }: PbsAlert): string {
  if (!run.doubtful || run.work === 'sync' || !run.upid) return 'FAILED';
  return withMissingChunks ? 'found DAMAGED backups' : 'ended with warnings';
}

function failureAdvice({ run, damage, withMissingChunks }: PbsAlert): Advice {
  if (withMissingChunks) {
    const says = `verify all backups of this datastore on ${run.server}, without skipping verified ones. Back up again and verify once more before you delete those that fail, then run garbage collection.`;
    return { id: 'verify-all', says, needs: [] };
  }
  if (!damage) return { id: 'read-task-log', says: `read the task log on backup server ${run.server}.`, needs: [] };
  return { id: 'replace-backups', says: REPAIR_ORDER, needs: [] };
}

/** The first ones are left out: the alert was posted for them, also when their names come a moment later. */
function partsAddedLater({ damage, names, newReason, withMissingChunks }: PbsAlert): string[] {
  if (withMissingChunks) return withMissingChunks.slice(1).slice(-MAX_BACKUPS_IN_FACTS);
  const laterJobs = names.slice(1);
  if (damage) return [...laterBackups(damage), ...runsWithoutNames(damage).slice(1), ...laterJobs];
  if (newReason) return [...laterJobs, newReason];
  return laterJobs;
}

const laterBackups = ({ later, backups }: BackupDamage): string[] => later.filter((backup) => backups.includes(backup));

/** Where neither logs nor lists name any backup, each run that finds damage may have found another one. */
function runsWithoutNames({ backups, unnamed }: BackupDamage): string[] {
  if (backups.length > 0) return [];
  return unnamed.filter((runId) => runId.startsWith('UPID:'));
}

function describeReason({ run, damage, warning, groups = [] }: PbsAlert): string | undefined {
  if (damage?.backups.length) {
    // What was found last is the news, and must not hide in "and 5 more".
    const backups = [...new Set([...laterBackups(damage).reverse(), ...damage.backups])];
    return `${countOf(backups.length, 'backup')} damaged: ${listFirstNames(backups, MAX_BACKUPS_ON_CARD)}`;
  }
  const runCount = damage ? runsWithoutNames(damage).length : 0;
  if (runCount > 1) return `damage found again, in ${runCount} runs so far: their task logs name the backups`;
  const [firstGroup] = groups;
  if (!firstGroup || groups.length < 2) return firstGroup ?? warning ?? run.reason;
  const sameReason = firstGroup.slice(firstGroup.indexOf(' '));
  const others = groups.slice(1).map((group) => (group.endsWith(sameReason) ? group.split(' ')[0]! : group));
  return `${countOf(groups.length, 'group')} not synced: ${firstGroup}; also ${listFirstNames(others, MAX_GROUPS_ON_CARD)}`;
}

/** Jobs fail together when their datastore is full, or their remote is unreachable. */
function sharedCause(run: PbsRun): string | undefined {
  const { reason = '', server, facts } = run;
  if (typeof facts.remote === 'string') {
    return UNREACHABLE.test(reason) ? `pbs/${server}/remote/${facts.remote}` : undefined;
  }
  if (NO_SPACE.test(reason) && run.work !== 'tape-backup') return `storage/pbs:${pbsDatastoreKey(run)}`;
  return undefined;
}

function alertEnd({ incident, run }: PbsAlert, at: number) {
  const facts = { server: run.server, datastore: run.datastore, work: runFacts(run).work };
  return { ...endFields(NEWS_KIND[run.work].ok, incident, at), jobId: jobName(run), facts };
}

/** Ends an alert without proof. On the card, the title follows "No longer seen:". */
export function pbsNoLongerSeenNews(alert: PbsAlert, at: number, why: string): DetectedNews {
  const title = `failed ${JOB_TITLE[alert.run.work].toLowerCase()} of ${describeDatastore(alert.run)}`;
  return { ...alertEnd(alert, at), ...NO_LONGER_SEEN, ...worded(title, [why]) };
}

/** Ends an alert when no damaged backup is left. Only those that passed are known to be good. */
export function damageClearedNews(alert: PbsAlert, at: number): DetectedNews {
  const { passed = [], gone = [] } = alert.damage ?? {};
  // A backup that was named without its namespace was missed in the root, and then found where it is.
  const isKnownInNamespace = (backup: string) => [...passed, ...gone].some((other) => other.endsWith(`/${backup}`));
  const removed = gone.filter((backup) => !isKnownInNamespace(backup));
  const where = describeDatastore(alert.run);
  const list = (backups: readonly string[]) => quoted(listFirstNames(backups, MAX_BACKUPS_ON_CARD));
  const lines = passed.length > 0 ? [cardText`Passed a new verification: ${list(passed)}`] : [];
  const end = alertEnd(alert, at);
  if (removed.length > 0) {
    const title = `${countOf(removed.length, 'damaged backup')} of ${where}`;
    return { ...end, ...NO_LONGER_SEEN, ...worded(title, [cardText`No longer listed: ${list(removed)}`, ...lines]) };
  }
  if (passed.length > 0) return { ...end, ...PROVEN_WELL, ...worded(`Verification OK: ${where}`, lines) };
  return { ...end, ...NO_LONGER_SEEN, ...worded(`${where} lists no backup as damaged any more`) };
}
