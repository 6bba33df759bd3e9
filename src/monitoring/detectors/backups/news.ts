import type { DetectorWorld, News, NewsKind, Severity } from '../../../core/news.ts';
import type { Json } from '../../../core/plan.ts';
import { succeeded, wasKilled } from '../../../core/pve/upid.ts';
import { count, duration, sentence } from '../../../core/text/format.ts';
import { guestName, guestNames } from '../guest-names.ts';
import { type Fault, faultOf, type Scene, WAITED_FOR_LOCK } from './advice.ts';
import { type AfterStep, hookFailure, stepAfterArchive } from './failure-cause.ts';
import type { GuestBackup, VzdumpLog } from './vzdump-log.ts';

/** What a finished backup run means. */

export interface Verdict {
  readonly kind: NewsKind;
  readonly severity: Severity;
  /** Why the whole run failed, in as few words as there are. */
  readonly reason?: string;
  readonly nodeDied?: true;
  /** It ended before the first guest. */
  readonly allGuestsMissed?: true;
  /** Every guest is backed up; what failed after that. */
  readonly unfinished?: AfterStep;
}

/** `whole`: the log was read to its end, so that guests it does not name were missed. */
export function verdictOf(
  log: Pick<VzdumpLog, 'guests' | 'warnings' | 'errors' | 'printed'>,
  exit: string,
  whole = true,
): Verdict {
  const ok = log.guests.some(({ result }) => result === 'ok');
  const bad = log.guests.some(({ result }) => result !== 'ok');
  // One that gave up on the lock leaves without a last line, as if it had been killed (PVE 9.2).
  const waited = log.guests.length === 0 ? log.errors.find((error) => WAITED_FOR_LOCK.test(error)) : undefined;
  if (waited) return { kind: 'backup-failed', severity: 'error', reason: waited, allGuestsMissed: true };
  // An empty log is what a power cut leaves of one.
  if (wasKilled(exit))
    return {
      kind: 'backup-aborted',
      severity: 'error',
      reason: 'the node went down, or the task was killed',
      nodeDied: true,
      ...(log.guests.length === 0 && whole ? { allGuestsMissed: true } : {}),
    };
  if (/interrupted by signal|received interrupt/.test(exit))
    return { kind: 'backup-aborted', severity: 'warning', reason: 'interrupted by signal' };
  const unfinished = bad || !ok ? undefined : unfinishedStep(log, exit);
  if (unfinished) {
    const own =
      log.guests.find(({ after }) => after)?.after?.error ?? (exit === 'job errors' ? log.errors.at(-1) : exit);
    return {
      kind: 'backup-succeeded-with-warnings',
      severity: 'warning',
      unfinished,
      ...(own ? { reason: reasonIn(own, log.printed) } : {}),
    };
  }
  if (succeeded(exit) && !bad)
    return exit !== 'OK' || log.warnings.length > 0 || log.guests.some(({ notFrozen }) => notFrozen)
      ? { kind: 'backup-succeeded-with-warnings', severity: 'warning' }
      : { kind: 'backup-succeeded', severity: 'info' };
  const own = exit === 'job errors' || succeeded(exit) ? log.errors.at(-1) : exit;
  return {
    kind: ok ? 'backup-partial' : 'backup-failed',
    severity: 'error',
    ...(own ? { reason: reasonIn(own, log.printed) } : {}),
    ...(log.guests.length === 0 && (whole || exit !== 'job errors') ? { allGuestsMissed: true } : {}),
  };
}

/** Only where it explains why the run did not end well: else a guest that the log does not show may have failed. */
function unfinishedStep({ guests }: Pick<VzdumpLog, 'guests'>, exit: string): AfterStep | undefined {
  const step = guests.find(({ after }) => after)?.after?.step;
  if (step && (exit === 'job errors' || stepAfterArchive(exit))) return step;
  return /^command '.* job-end' failed/.test(exit) ? 'hook' : undefined;
}

/** `could not activate storage 'backups': storage 'backups' is not online` says it twice. */
function reasonIn(error: string, printed: string | undefined): string {
  return (
    hookFailure(error, printed) ?? error.replace(/^could not activate storage '([^']*)': (?=storage '\1')/, '').trim()
  );
}

export interface Run {
  readonly node: string;
  readonly jobId?: string;
  readonly startedAt?: number;
  readonly endedAt?: number;
  readonly seconds?: number;
  /** As the exit status counts them; the log may be shorter. */
  readonly warnings?: number;
  readonly facts?: { readonly [name: string]: Json };
}

type Told = Pick<News, 'kind' | 'severity' | 'guests' | 'text' | 'facts' | 'node' | 'jobId'> &
  Partial<News> & { readonly node: string };

type World = Pick<DetectorWorld, 'guests'> & Partial<Pick<DetectorWorld, 'storages'>>;

/** A warning, and the guests that it was logged for. */
type Remark = { readonly words: string; readonly guests: string[] };
const REMARKS = 20;
const STORAGE_AWAY = /^(?!Hook script).*?storage '([^']+)'(?: is not online|: )/;

/** Everything of the news but its incident and phase. */
export function backupNews(verdict: Verdict, log: VzdumpLog, run: Run, world: World): Told {
  const guests = log.guests.map((guest) => named(guest, verdict, world));
  const okCount = guests.filter(({ result }) => result === 'ok').length;
  const failed = guests.filter(({ result }) => result === 'failed');
  const fullErrors = log.guests.flatMap(({ vmid, fullError }) => (fullError ? [[vmid, fullError] as const] : []));
  const storage = log.command?.storage ?? STORAGE_AWAY.exec(verdict.reason ?? '')?.[1];
  const isShared = (id: string) => world.storages?.[id]?.shared ?? id !== 'local';
  const faults = faultsOf(verdict, failed, { node: run.node, storage, isShared });
  const cause = causeOf(verdict, faults, run.node);
  const remarks = remarksOf(log, guests, run.warnings);
  return {
    kind: verdict.kind,
    severity: verdict.severity,
    node: run.node,
    jobId: run.jobId ?? null,
    guests,
    ...(run.startedAt === undefined ? {} : { startedAt: run.startedAt }),
    ...(run.endedAt === undefined ? {} : { endedAt: run.endedAt, at: run.endedAt }),
    ...cause,
    text: [...linesOf(verdict, run, guests, remarks), ...nextStep(verdict, run, failed, faults)].join('\n'),
    facts: {
      okCount,
      failedCount: failed.length,
      todoCount: guests.filter(({ result }) => result === 'todo').length,
      ...(run.seconds === undefined ? {} : { durationSeconds: run.seconds }),
      pruned: log.pruned,
      warnings: Math.max(log.warnings.length, run.warnings ?? 0),
      ...(log.warnings.length > 0 ? { warningTexts: [...log.warnings] } : {}),
      ...(remarks.length > 0 ? { remarks } : {}),
      ...(log.protected ? { protected: true } : {}),
      ...(verdict.reason ? { reason: verdict.reason } : {}),
      ...(verdict.nodeDied ? { nodeDied: true } : {}),
      ...(verdict.allGuestsMissed ? { allGuestsMissed: true } : {}),
      ...(verdict.unfinished ? { unfinished: true } : {}),
      ...(storage ? { storage } : {}),
      ...(fullErrors.length > 0 ? { errors: Object.fromEntries(fullErrors) } : {}),
      ...run.facts,
    },
  };
}

type GuestNews = NonNullable<News['guests']>[number];

function named(guest: GuestBackup, verdict: Verdict, world: Pick<DetectorWorld, 'guests'>): GuestNews {
  const { fullError: _, after, notFrozen, notThawed: __, thawed: ___, warnings, result, error, ...rest } = guest;
  const cut = result === 'open';
  const unnamed = `VM ${guest.vmid}`;
  const why = error ?? (cut ? (verdict.reason ?? 'the log says no more') : undefined);
  return {
    ...rest,
    // A mail calls a guest so that was not even opened.
    name: (guest.name === unnamed ? undefined : guest.name) ?? world.guests[guest.vmid]?.name ?? unnamed,
    result: cut ? 'failed' : result,
    ...(why ? { error: why } : {}),
    ...(result === 'ok' && (warnings || after || notFrozen) ? { warned: true } : {}),
    ...(cut ? { bytes: null, archive: null } : {}),
  };
}

const LINES = 8;

function linesOf(verdict: Verdict, run: Run, guests: readonly GuestNews[], remarks: readonly Remark[]): string[] {
  const failed = guests.filter(({ result }) => result === 'failed');
  const todo = guests.filter(({ result }) => result === 'todo');
  const errors = failed.map(
    (one) => (failed.length === 1 ? '' : `${guestName(one)}: `) + (one.error ?? 'no reason given'),
  );
  const unread = guests.length === 0 && run.facts?.['logIncomplete'] === true;
  return [
    titleOf(verdict, run, guests, [...failed, ...todo]),
    ...(verdict.reason && failed.length === 0 ? [sentence(verdict.reason)] : []),
    ...errors.slice(0, LINES),
    ...(errors.length > LINES ? [`and ${errors.length - LINES} more`] : []),
    ...(todo.length > 0 ? [`Never tried: ${guestNames(todo, 12)}`] : []),
    ...remarks.map(({ words }) => words).slice(0, verdict.kind === 'backup-succeeded-with-warnings' ? 3 : 0),
    ...(unread ? ['Its log could not be read.'] : []),
  ];
}

/** Each once, however many guests it was said of. */
function remarksOf({ guests: logged, warnings }: VzdumpLog, guests: readonly GuestNews[], counted = 0): Remark[] {
  const nameOf = (vmid: number) => guestName(guests.find((one) => one.vmid === vmid) ?? { vmid });
  const unfrozen = logged.flatMap(({ vmid, notFrozen }) =>
    notFrozen
      ? [`${nameOf(vmid)} was backed up without being frozen, so a restore is like after a power cut: ${notFrozen}`]
      : [],
  );
  const unread = warnings.length === 0 && counted > 0 ? [`${count(counted, 'warning')} in its log in Proxmox`] : [];
  return [...unfrozen, ...new Set(warnings), ...unread].slice(0, REMARKS).map((words) => ({
    words,
    guests: logged.filter((one) => one.warnings?.includes(words)).map(({ vmid }) => nameOf(vmid)),
  }));
}

/** Whose fault each error of the run is. */
function faultsOf({ reason }: Verdict, failed: readonly GuestNews[], scene: Scene): (Fault | undefined)[] {
  const ofGuests = failed.map(({ error, vmid }) => faultOf(error ?? '', { ...scene, vmid }));
  const ofRun = reason === undefined ? undefined : faultOf(reason, scene);
  return ofRun ? [ofRun, ...ofGuests] : ofGuests;
}

/** A run with several causes shares a card only with those that have them all. */
function causeOf(
  { nodeDied }: Verdict,
  faults: readonly (Fault | undefined)[],
  node: string,
): Pick<News, 'cause' | 'blames' | 'explainedBy'> {
  const known = faults.filter((fault) => fault !== undefined);
  if (known.length === 0) return nodeDied ? { cause: `node/${node}`, blames: ['node'] } : {};
  const causes = [...new Set(known.map(({ cause }) => cause))].sort();
  const isOneStorage = causes.length === 1 && known[0]!.blames === 'storage';
  return {
    cause: causes.slice(0, LINES).join(' '),
    blames: [...new Set(known.map(({ blames }) => blames))],
    ...(isOneStorage ? { explainedBy: causes } : {}),
  };
}

/** One thing to do by hand, for errors that say it. Without a guest there is no button to retry. */
function nextStep(
  { kind, reason, allGuestsMissed, unfinished }: Verdict,
  { node }: Run,
  failed: readonly GuestNews[],
  faults: readonly (Fault | undefined)[],
): string[] {
  if (unfinished === 'prune')
    return /permission/i.test(reason ?? '')
      ? ['Next: give the user or token of this storage the right to prune.']
      : ['Next: delete old backups by hand before the storage is full.'];
  if (unfinished === 'hook') return [`Next: check the script on ${node}, and do what it did not do.`];
  if (/^backup-succeeded/.test(kind)) return [];
  const again = failed.length > 0 ? 'retry.' : 'run the job again in Proxmox, Datacenter → Backup.';
  // A step for one guest says nothing of the others.
  const fault = faults.find((one) => one?.step && (failed.length <= 1 || one.blames !== 'guest'));
  if (fault?.step) return [`Next: ${fault.step}${fault.isLast ? '' : `, then ${again}`}`];
  if (allGuestsMissed) return [`Next: ${again}`];
  return failed.length === 0 && reason === undefined ? [`Next: open its log in Proxmox, ${node} → Task History.`] : [];
}

const UNFINISHED: Readonly<Record<AfterStep, string>> = {
  prune: 'old ones NOT deleted',
  protect: 'but NOT protected',
  hook: 'but the hook script FAILED',
};

const allOf = (guests: readonly GuestNews[]): string =>
  guests.length === 1 ? guestName(guests[0]!) : `${guests.length} of ${guests.length} guests`;

/** `Backup FAILED: 102 wiki (1 of 2 on ovh1)`. `missed`: those without a new backup. */
function titleOf(
  { kind, allGuestsMissed, unfinished }: Verdict,
  { node, seconds }: Run,
  guests: readonly GuestNews[],
  missed: readonly GuestNews[],
) {
  const took = seconds === undefined ? '' : `, in ${duration(seconds)}`;
  if (unfinished) return `Backup OK, ${UNFINISHED[unfinished]}: ${allOf(guests)} on ${node}`;
  if (/^backup-succeeded/.test(kind)) {
    const whom = guests.length === 1 ? guestName(guests[0]!) : `${guests.length} guests`;
    const how = kind === 'backup-succeeded' ? 'OK' : 'done with warnings';
    return `Backup ${how}${guests.length === 0 ? '' : `: ${whom}`} on ${node}${took}`;
  }
  const how = kind === 'backup-aborted' ? 'ABORTED' : 'FAILED';
  if (allGuestsMissed) return `Backup ${how} on ${node}: no guest was backed up`;
  if (guests.length > 0 && missed.length === 0)
    return `Backup job ${how} on ${node}, after backing up ${count(guests.length, 'guest')}`;
  if (missed.length === 0) return `Backup ${how} on ${node}`;
  const where = guests.length === 1 ? ` on ${node}` : ` (${missed.length} of ${guests.length} on ${node})`;
  return `Backup ${how}: ${guestNames(missed, 2)}${where}`;
}
