import { toSeconds } from '../core/basics/time-units.ts';
import { type ChangeKind, isGuestChange, type PlanChange } from '../core/changes/change.ts';
import type { EffectName } from '../core/changes/change-effects.ts';
import { onlyEndsAccess } from '../core/changes/checked-plan.ts';
import { setsNoHaState } from '../core/changes/common-changes.ts';
import { isReplication, knownChanges } from '../core/changes/known-changes.ts';
import { APPROVAL_LASTS_MS, MAX_DELAY_MS } from '../core/plans/due.ts';
import { isGuestLock } from '../core/plans/lock-names.ts';
import { awaitsLastBackup, isNodeMaintenance } from '../core/plans/locks.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { formatSetTime } from '../core/plans/set-time.ts';
import { formatDuration } from '../core/text/format.ts';

export { knownChanges, worksInPlace } from '../core/changes/known-changes.ts';

/** These functions decide which approved request may begin, and word the note of one that has to wait. */

/** Each run holds connections and polls, so only so many of one lane run at the same time. */
const MAX_RUNS_PER_LANE = 8;
/** A short run that takes longer than this, like a shutdown that hangs, leaves its place to the next. */
const SHORT_RUN_MS = 30_000;

const APPROVAL_LASTS_TEXT = formatDuration(toSeconds(APPROVAL_LASTS_MS));
const MAX_DELAY_TEXT = formatDuration(toSeconds(MAX_DELAY_MS));

/** These changes work on disks or wait for a node, which can take hours. */
const LONG_CHANGES: ReadonlySet<ChangeKind> = new Set([
  'create',
  'replace',
  'destroy',
  'move',
  'rollback',
  'snapshot',
  'back-up',
  'delete-backup',
  'restore-file',
  'run-script',
  'node-script',
  'download-template',
  'maintenance',
  'node-off',
  'node-update',
]);

const URGENT_EFFECTS: readonly EffectName[] = ['keeps-data', 'ends-access', 'gives-access'];

/**
 * Each lane has its own places, so that long runs hold up neither short ones nor `urgent` ones, such as a snapshot. An
 * emergency needs no place, and neither does a destroy that is `waiting` for its last backup most of its time.
 */
export type RunLane = 'emergency' | 'short' | 'urgent' | 'long' | 'waiting';

type WithPlan = Pick<RequestRecord, 'plan'>;

export const isRecovery = (request: WithPlan): boolean => recoveries(request).length > 0;

export const isJointRecovery = (request: WithPlan): boolean => !!request.plan.members && isRecovery(request);

const recoveries = (request: WithPlan) => knownChanges(request).filter((change) => change.kind === 'recover');

/** Disabling a job waits no longer because its guest's failback is stopped in the same run. */
function keepsLostChanges(changes: readonly PlanChange[]): boolean {
  const rest = changes.filter(
    (change) => change.kind !== 'ha-rule' && !(change.kind === 'ha' && setsNoHaState(change)),
  );
  return rest.length > 0 && rest.every((change) => isReplication(change, 'disable'));
}

const isLong = (change: PlanChange): boolean => LONG_CHANGES.has(change.kind) || isReplication(change, 'run');

const isEmergency = (request: RequestRecord): boolean =>
  isRecovery(request) || request.votes.some(({ kind }) => kind === 'break-glass');

/**
 * What is urgent does not wait for node maintenance. All changes of access count, since one that waited would hold up the
 * end of access behind it.
 */
export function isUrgent(request: RequestRecord): boolean {
  if (isEmergency(request) || keepsLostChanges(knownChanges(request))) return true;
  const changes = knownChanges(request).filter(isGuestChange);
  const cannotWait = ({ does }: PlanChange) => does.some((effect) => URGENT_EFFECTS.includes(effect));
  // A schedule deletes its expired snapshots in the run that makes the new ones.
  return changes.some(cannotWait) && changes.every((change) => cannotWait(change) || change.kind === 'snapshot');
}

/** These go on while other changes wait for an admin. Scheduled snapshots count, with the expired ones that they replace. */
export function keepsDataOrEndsAccess(request: WithPlan): boolean {
  if (passesWorkInPlace(request)) return true;
  const changes = knownChanges(request);
  const keepsData = ({ does }: PlanChange) => does.includes('keeps-data');
  return changes.some(keepsData) && changes.every((change) => keepsData(change) || change.kind === 'snapshot');
}

/** The end of access and the end of replication cannot wait, and leave the guest's disks and settings as they are. */
export function passesWorkInPlace(request: WithPlan): boolean {
  const changes = knownChanges(request);
  return onlyEndsAccess(changes) || keepsLostChanges(changes);
}

export function runLaneOf(request: RequestRecord): RunLane {
  if (isEmergency(request)) return 'emergency';
  if (awaitsLastBackup(request.plan)) return 'waiting';
  if (!knownChanges(request).some(isLong)) return 'short';
  return isUrgent(request) ? 'urgent' : 'long';
}

/** A run that this process works on. */
export interface AdmittedRun {
  readonly lane: RunLane;
  /** When this process took it up, in epoch milliseconds. */
  readonly since: number;
}

/** Returns the note of a request whose lane is full, and otherwise undefined. */
export function fullLaneNote(lane: RunLane, runs: readonly AdmittedRun[], now: number): string | undefined {
  if (lane === 'emergency' || lane === 'waiting') return undefined;
  const inLane = runs.filter((run) => run.lane === lane);
  const holdingPlaces = inLane.filter((run) => lane !== 'short' || now - run.since < SHORT_RUN_MS);
  if (holdingPlaces.length < MAX_RUNS_PER_LANE) return undefined;
  const others = lane === 'short' ? 'runs' : 'long runs';
  return `waits for one of ${MAX_RUNS_PER_LANE} other ${others} to end: no more run at once`;
}

/** Returns the note of a request that needs a lock which `holder` has. */
export function waitingForRunNote(request: WithPlan, holder: RequestRecord): string {
  const takeTurns = isNodeMaintenance(request.plan) && isNodeMaintenance(holder.plan);
  const where = sharesGuest(request, holder) && !takeTurns ? 'on the same guest' : 'that may not run at the same time';
  const waits = `waits for run ${holder.id} ${where} (${holder.command})`;
  if (holder.state !== 'in-doubt') return waits;
  return `${waits}, whose result is unknown\nNext: check that run, then close it: {root}run cancel id:${holder.id}`;
}

/** Rewords the note of a waiting run once its approval has expired. */
export const expiredWhileWaitingNote = (note: string): string =>
  `the request was approved too long ago, and could not start within ${APPROVAL_LASTS_TEXT}\n${note.replace(/^waits/, 'it waited')}`;

const sharedLocks = (a: WithPlan, b: WithPlan): readonly string[] =>
  a.plan.locks.filter((lock) => b.plan.locks.includes(lock));

export const sharesGuest = (a: WithPlan, b: WithPlan): boolean => sharedLocks(a, b).some(isGuestLock);

/** Picks the other requests that want or hold a lock of this one. */
export const requestsSharingLocks = (
  request: RequestRecord,
  others: readonly RequestRecord[],
): readonly RequestRecord[] =>
  others.filter((other) => other.id !== request.id && sharedLocks(request, other).length > 0);

/**
 * A recovery has proved that the guest's node is off, so whatever a run did with the guest there has ended. It waits only
 * for another recovery, which may be starting the same guest on a node that is up.
 */
export function recoveryOvertakes(request: WithPlan, holder: WithPlan): boolean {
  const nodesOff = recoveries(request).map(({ from }) => from);
  return nodesOff.length > 0 && recoveries(holder).every(({ target }) => nodesOff.includes(target));
}

/** The card that asks for the approval of a recovery has this line for each other run on its guest. */
export function describeRivalRun(request: WithPlan, rival: RequestRecord): string {
  const run = `Run ${rival.id} (${rival.command})`;
  const state = rival.state === 'in-doubt' ? 'ended with its result unknown' : 'has not ended';
  if (recoveryOvertakes(request, rival))
    return `${run} on this guest ${state}. This does not wait for it, and that run changes the guest no more.`;
  return `${run} on this guest ${state}. This waits for it, so that the guest does not run twice.`;
}

export const HIDDEN_RIVAL = 'A request that you may not see is approved for a set time';

/** A request for later holds no lock, so only this line keeps a colleague from repeating it or changing its plan unawares. */
export function describeSetRival(request: WithPlan, { command, id, plan }: RequestRecord, isHidden = false): string[] {
  if (!plan.at) return [];
  const approved = isHidden ? HIDDEN_RIVAL : `Request ${id} (${command}) is approved for ${formatSetTime(plan.at)}`;
  if (plan.at.epochMs === request.plan.at?.epochMs)
    return [`${approved} too. One waits for the other, and does not run if that takes over ${MAX_DELAY_TEXT}.`];
  const isBefore = (request.plan.at?.epochMs ?? 0) < plan.at.epochMs;
  const outdated = isBefore ? outdates(request, { plan }) : outdates({ plan }, request);
  const warning = outdated ? ' The earlier one changes the plan of the later one, which then will not run.' : '';
  return sharesGuest(request, { plan }) ? [`${approved} on the same guest.${warning}`] : [];
}

/** Plans are made from the cluster as it is. So `later` is not as approved once `earlier` has changed what it relies on. */
export function outdates(earlier: WithPlan, later: WithPlan): boolean {
  const changesByGuest = (one: WithPlan) => Map.groupBy(knownChanges(one).filter(isGuestChange), ({ vmid }) => vmid);
  const [ofEarlier, ofLater] = [changesByGuest(earlier), changesByGuest(later)];
  return (later.plan.guests ?? []).some(({ node, vmid, isUnchanged }) => {
    if (isUnchanged) return false;
    const [first, then] = [ofEarlier.get(vmid) ?? [], ofLater.get(vmid) ?? []];
    const move = first.findLast((change) => change.kind === 'move');
    if (move && move.target !== node) return true;
    if (earlier.plan.guests?.some((guest) => guest.vmid === vmid && guest.becomes)) return true;
    if (first.filter(switchesPower).length % 2 === 1 && then.some(reliesOnPower)) return true;
    return !keysSetBy(first).isDisjointFrom(keysSetBy(then));
  });
}

const switchesPower = (change: PlanChange): boolean =>
  change.kind === 'start' || (change.kind === 'stop' && change.how !== 'reboot');

const reliesOnPower = ({ does, kind }: PlanChange): boolean =>
  kind === 'start' || kind === 'stop' || kind === 'move' || does.includes('adds-size');

const keysSetBy = (changes: readonly PlanChange[]): ReadonlySet<string> =>
  new Set(changes.flatMap((change) => (change.kind === 'configure' ? Object.keys(change.values) : [])));
