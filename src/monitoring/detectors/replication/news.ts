import type { DetectorWorld, GuestName, News } from '../../../core/news.ts';
import { longestGap } from '../../../core/pve/backup-jobs.ts';
import { duration, sentence } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import { isOutOfReach, type JobRow, nextStep, stateOf } from './job.ts';

/** What a replication job's row says now, against what was told of it before. */

export interface Known {
  row: JobRow;
  /** First seen, and first seen never to have run. */
  since: number;
  looks: number;
  /** Last seen, and first seen again after a pause in which nothing ran or nobody looked. */
  seenAt?: number;
  resumedAt?: number;
  /** The end of its last log. */
  log?: string[];
  logTry?: number;
  /** The incident that is open, and how far it was told. */
  open?: { kind: 'replication-failed' | 'replication-overdue' | 'replication-never-run'; at: number; cause?: string };
  /** Its target was in trouble until then. */
  heldUntil?: number;
  folded?: true;
  /** It fails, and the digest knows. */
  noted?: true;
  removing?: true;
  missed: number;
}

/** Seconds that a job may need to find its target again after that was away. */
const SETTLE = 600;
const NEVER_RUN_LIMIT = 7200;

export type Untold = Omit<News, 'cluster'>;

export function incidentOf(id: string): string {
  return `replication/${id}`;
}

export function guestOf(row: Pick<JobRow, 'id' | 'guest'>, world: Pick<DetectorWorld, 'guests'>): GuestName {
  const vmid = row.guest ?? Number(row.id.split('-')[0]);
  const known = world.guests[vmid];
  return { vmid, ...(known?.name ? { name: known.name } : {}), ...(known?.type ? { type: known.type } : {}) };
}

/** What every news of a job says. */
export function about(row: JobRow, at: number, world: DetectorWorld) {
  return {
    incident: incidentOf(row.id),
    jobId: row.id,
    guest: guestOf(row, world),
    ...(row.source ? { from: row.source } : {}),
    to: row.target,
    at,
  };
}

/** Now, by the clock of the node that runs the job: all times of its row are. */
function nowOf({ source }: JobRow, at: number, { nodes }: DetectorWorld): number {
  return at - (nodes[source ?? '']?.skew ?? 0);
}

/** A job's state now against what was told of it. `round`: seconds that all jobs of its node take together. */
export function judged(known: Known, at: number, world: DetectorWorld, round: number): Untold[] {
  const { row } = known;
  const state = stateOf(row, nowOf(row, at, world), known.logTry === row.last_try ? known.log : []);
  if (state.state === 'being-removed') known.removing = true;
  if (row.target in world.trouble) known.heldUntil = at + SETTLE;
  if (state.state === 'failing') return failing(known, at, world);
  if (state.state === 'running') return [];
  delete known.folded;
  delete known.noted;
  if (known.open && state.state !== 'overdue' && state.state !== 'never-synced')
    return recovered(known, at, world, state.state);
  if (state.state === 'overdue') return late(known, at, world, round);
  if (state.state === 'never-synced') return neverRun(known, at, world);
  return [];
}

export function failing(known: Known, at: number, world: DetectorWorld): Untold[] {
  const { row } = known;
  const { target } = row;
  const now = nowOf(row, at, world);
  if (target in world.trouble) return folded(known, at, world);
  if (known.heldUntil !== undefined && at < known.heldUntil) return [];
  const lastSync = row.last_sync || world.syncs[row.id]?.lastSync || 0;
  const exposure = lastSync > 0 ? Math.max(0, now - lastSync) : undefined;
  const grave = row.fail_count >= world.limits.replicationMisses || (exposure ?? 0) >= world.limits.replicationSeconds;
  const state = stateOf({ ...row, last_sync: lastSync }, now, known.logTry === row.last_try ? known.log : []);
  if (turnedRound(row, state.rootCause, world)) return folded(known, at, world);
  const before = known.open;
  if (before?.kind === 'replication-failed') {
    // Until the log of this try is read, its error alone knows less than the log of the last one.
    const isUnread = before.cause !== undefined && known.logTry !== undefined && known.logTry !== row.last_try;
    if (isUnread || (before.cause ?? '') === (state.rootCause ?? before.cause ?? '')) return [];
  }
  const early = !grave && !before;
  if (early && known.noted) return [];
  if (early) known.noted = true;
  else
    known.open = {
      kind: 'replication-failed',
      at: before?.at ?? at,
      ...(state.rootCause ? { cause: state.rootCause } : {}),
    };
  const { guest, ...rest } = about(row, at, world);
  return [
    {
      kind: 'replication-failed',
      severity: 'error',
      phase: early ? 'note' : before ? 'goes-on' : 'opens',
      ...causeOf(state.rootCause, row.source),
      ...rest,
      guest,
      text: [
        `Replication ${failedText(row.fail_count)}: ${guestName(guest)} to ${target}`,
        ...(state.rootCause ? [sentence(state.rootCause)] : []),
        goodCopyLine(row, state.rootCause, world) ??
          (exposure === undefined ? `${target} has no copy yet.` : lossIfFails(row, exposure)),
        early ? 'It tries again by itself.' : nextStep(state.rootCause),
      ].join('\n'),
      facts: {
        failCount: row.fail_count,
        ...(lastSync > 0 ? { lastSync } : {}),
        ...(exposure === undefined ? {} : { exposureSeconds: exposure }),
        ...(state.nextTry === undefined ? {} : { nextTry: state.nextTry }),
        ...(state.rootCause ? { rootCause: state.rootCause } : {}),
        ...(row.error ? { error: row.error.slice(0, 500) } : {}),
      },
    },
  ];
}

/** HA may have put the guest on a node without its disks. Its job then fails there, and its copy is the best there is. */
function goodCopyLine({ id, source, target }: JobRow, cause = '', { syncs }: DetectorWorld): string | undefined {
  const from = syncs[id]?.target === target ? syncs[id].source : undefined;
  if (!cause.startsWith('volume or storage missing') || from === undefined || from === source) return undefined;
  return `It last ran from ${from}. If the guest is on ${source ?? 'another node'} without its disks, ${target} has the good copy: do not remove or renew this job.`;
}

/** Jobs that fail for the same reason share a card. A reason that names no node is one of the node that runs them. */
export function causeOf(reason: string | undefined, source = ''): Pick<News, 'cause'> {
  if (reason === undefined) return {};
  const isOfNamedNode = /^(out of space on|no connection to|command over SSH to|no quorum)/.test(reason);
  return { cause: `replication/${isOfNamedNode ? '' : `${source}/`}${reason}` };
}

export const failedText = (count: number): string => `FAILED ${count === 1 ? 'once' : `${count} times`}`;

const lossIfFails = ({ source }: JobRow, seconds: number): string =>
  `If ${source ?? 'its node'} fails now, ${duration(seconds)} of changes are lost.`;

/**
 * A failover turned it round, and it tried the dead node once: since then its own node knows that one to be offline,
 * and tries no more (PVE 9.1).
 */
function turnedRound(row: JobRow, cause: string | undefined, { syncs }: DetectorWorld): boolean {
  const ranFromThere = syncs[row.id]?.source === row.target;
  const first = row.last_sync === 0 && row.fail_count === 1;
  return first && (ranFromThere || row.next_sync === 0) && isOutOfReach(cause);
}

/** It fails because its target is the node that is gone: nobody is told twice. */
function folded(known: Known, at: number, world: DetectorWorld): Untold[] {
  if (known.folded) return [];
  known.folded = true;
  const { guest, ...rest } = about(known.row, at, world);
  const away = known.row.target in world.trouble;
  return [
    {
      kind: 'replication-followup-of-failover',
      severity: 'info',
      phase: away ? 'goes-on' : 'note',
      ...rest,
      guest,
      ...(away ? { incident: `node/${known.row.target}` } : {}),
      text: `Replication of ${guestName(guest)} waits for ${known.row.target}`,
      facts: { failCount: known.row.fail_count },
    },
  ];
}

function recovered(known: Known, at: number, world: DetectorWorld, state: string): Untold[] {
  const { row, open } = known;
  delete known.open;
  const { guest, ...rest } = about(row, at, world);
  const job = `Replication of ${guestName(guest)} to ${row.target}`;
  const age = duration(nowOf(row, at, world) - row.last_sync);
  const how =
    state === 'ok' ? `works again, last run ${age} ago` : `is ${state.replace('-', ' ')}, and makes no more copies`;
  return [
    {
      kind: 'replication-recovered',
      severity: 'info',
      phase: 'ends',
      // A job that was disabled or is being removed has not run.
      ...(state === 'ok' ? {} : { unseen: true }),
      ...rest,
      guest,
      startedAt: open!.at,
      endedAt: at,
      text: `${job} ${how}`,
      facts: { ...(row.last_sync > 0 ? { lastSync: row.last_sync } : {}), state },
    },
  ];
}

function late(known: Known, at: number, world: DetectorWorld, round: number): Untold[] {
  const { row } = known;
  const now = nowOf(row, at, world);
  // Jobs of a node run one after the other; and our clock may be ahead for a moment.
  if (known.open || now < row.next_sync + 2 * round + 300 || known.looks === 2) return [];
  if ((row.source ?? '') in world.trouble || at - (known.resumedAt ?? 0) < 120) return [];
  const { guest, ...rest } = about(row, at, world);
  known.open = { kind: 'replication-overdue', at };
  return [
    {
      kind: 'replication-overdue',
      ...causeOf('late', row.source),
      severity: 'warning',
      phase: 'opens',
      ...rest,
      guest,
      text: [
        `Replication LATE: ${guestName(guest)} to ${row.target}, by ${duration(now - row.next_sync)}`,
        lossIfFails(row, now - row.last_sync),
      ].join('\n'),
      facts: { lastSync: row.last_sync, exposureSeconds: Math.max(0, now - row.last_sync), due: row.next_sync },
    },
  ];
}

function neverRun(known: Known, at: number, world: DetectorWorld): Untold[] {
  const { row } = known;
  // A switched job begins again at 0; its own failures tell more.
  const limit = Math.max(
    NEVER_RUN_LIMIT,
    /^\*\/\d+$/.test(row.schedule ?? '*/15') ? 0 : longestGap(row.schedule) + 3600,
  );
  if (known.open || at - known.since < limit || row.target in world.trouble) return [];
  const { guest, ...rest } = about(row, at, world);
  known.open = { kind: 'replication-never-run', at };
  return [
    {
      kind: 'replication-never-run',
      severity: 'warning',
      phase: 'opens',
      ...rest,
      guest,
      text: `Replication has NEVER run: ${guestName(guest)} to ${row.target}\n${row.target} has no copy of it.`,
      facts: { watchedSeconds: at - known.since },
    },
  ];
}
