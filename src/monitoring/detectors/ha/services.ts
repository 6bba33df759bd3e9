import { MINUTE } from '../../../core/basics/time-units.ts';
import { vmidOfService } from '../../../core/ha/ha-moves.ts';
import { vmidAndName } from '../../../core/text/parts.ts';
import { reportBackFromMaintenance } from '../nodes/back.ts';
import { memberMemory } from '../nodes/evidence.ts';
import { ensureOutageForFailover, isBeingFencedOrRecovered } from '../nodes/index.ts';
import type { HaServiceRow } from './answers.ts';
import { recheckDisks } from './disk-checks.ts';
import { endMove } from './end-move.ts';
import { endHaError, endHaRecovery, seeServiceAfterError, seeServiceInError, seeServiceInRecovery } from './errors.ts';
import { countFailedMoves, endFailedMoves } from './failing-moves.ts';
import { newFailoverMove, redirectFailover, reportFailover, unfinishedFailoverOf } from './failover.ts';
import {
  guestOfSid,
  type HaContext,
  type HaMove,
  type HaServiceMemory,
  isConfirmedRunning,
  isIgnoredService,
  type NodeMemory,
  type NodeOutageMemory,
  secondsSinceSignOfLife,
} from './memory.ts';
import { findMissingDisks } from './missing-disks.ts';
import { reportHaMove } from './move-news.ts';
import type { PastMove } from './past-moves.ts';

/** Follows each HA service: where it is, where it went, and why. All lengths of time are seconds. */

/** HA never takes a guest from a node that was alive more recently than this. Planned moves happen within 20 s. */
const FAILOVER_NEEDS_SILENCE_OF = 55;
/** A guest goes home within this time after its node is back, however many wait. */
const FAILBACK_WITHIN = 10 * MINUTE;
/** HA takes the first guest home about 10 s after its node is back (pve-ha-manager 5.2). */
const IMMEDIATE_FAILBACK_WITHIN = 30;
/** After a longer gap between two polls, a move may have been of any kind. */
const MAX_POLL_GAP = MINUTE;
/** An undecided move that no task has explained by then counts as planned. */
const COUNTS_AS_PLANNED_AFTER = 3 * MINUTE;
const FORGET_MOVE_AFTER = 5 * MINUTE;
const MISSES_TO_COUNT_AS_REMOVED = 2;

export function seeHaServices(context: HaContext, rows: readonly HaServiceRow[]): void {
  const { services } = context.memory;
  const changedRows = rows.filter((row) => !isSettled(row, services[row.sid]));
  for (const row of changedRows.sort((a, b) => (a.sid < b.sid ? -1 : 1))) {
    let service = services[row.sid];
    if (service) {
      followPlacement(context, row, service);
    } else {
      service = { node: row.node, state: row.state };
      services[row.sid] = service;
    }
    delete service.missed;
    followState(context, row, service);
  }

  const listedSids = new Set(rows.map(({ sid }) => sid));
  for (const sid in services) {
    const service = services[sid];
    if (!service || listedSids.has(sid)) continue;
    service.missed = (service.missed ?? 0) + 1;
    if (service.missed >= MISSES_TO_COUNT_AS_REMOVED) forgetService(context, sid, service);
  }
}

/** The guest was removed from HA, which says nothing of how it is. */
function forgetService(context: HaContext, sid: string, service: HaServiceMemory): void {
  const text = `${vmidAndName(guestOfSid(sid, context.world))} was removed from HA`;
  if (service.error !== undefined) endHaError(context, sid, service, text, false);
  endFailedMoves(context, sid, service);
  delete context.memory.services[sid];
}

/** The service runs where it ran and nothing is pending, which holds for nearly all of them in every poll. */
function isSettled(row: HaServiceRow, service: HaServiceMemory | undefined): boolean {
  if (!service || !isConfirmedRunning(row) || !isConfirmedRunning(service)) return false;
  const pending =
    service.move ??
    service.tries ??
    service.missed ??
    service.error ??
    service.recoverySince ??
    service.cameFrom ??
    service.noDisksOn;
  return (
    pending === undefined &&
    row.node === service.node &&
    row.request === service.request &&
    row.failback === service.failback &&
    row.autoRebalance === service.autoRebalance &&
    row.group === service.group
  );
}

/** A move begins when the service is on another node, and ends when it runs there. */
function followPlacement(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  if (isIgnoredService(row)) {
    followIgnored(context, row, service);
    return;
  }
  if (row.node !== service.node) {
    service.cameFrom ??= service.node;
    startMove(context, row, service);
    arriveOnNode(context, row.sid, service, row.node);
  }
  if (isConfirmedRunning(row)) endMove(context, row.sid, service, context.at);
}

/** HA moves no guest that it ignores. While the config of one is set aside, its row names no node. */
function followIgnored(context: HaContext, { sid, node }: HaServiceRow, service: HaServiceMemory): void {
  if (node === service.node || !(node in context.memory.nodes)) return;
  const unfinished = unfinishedFailoverOf(service);
  if (unfinished) redirectFailover(context, sid, unfinished, node);
  arriveOnNode(context, sid, service, node);
}

function arriveOnNode(context: HaContext, sid: string, service: HaServiceMemory, node: string): void {
  endFailedMoves(context, sid, service, node);
  service.node = node;
  service.starting = context.at;
  delete service.leaving;
  endHaRecovery(context, sid, service);
}

export const isSilentForFailover = (node: NodeMemory | undefined, context: HaContext): boolean =>
  secondsSinceSignOfLife(node, context) >= FAILOVER_NEEDS_SILENCE_OF;

const isRequestedOff = ({ request }: HaServiceRow): boolean => request === 'stopped' || request === 'disabled';

function startMove(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  const oldNode = memberMemory(context.memory, service.node) ?? {};
  // A guest that left for a maintenance left a living node, even if that is off by now.
  const leftForMaintenance = oldNode.mode === 'maintenance' && oldNode.open?.kind !== 'node-lost';
  const isOldNodeSilent = isSilentForFailover(oldNode, context) && !leftForMaintenance;
  const previous = unfinishedFailoverOf(service);
  if (isOldNodeSilent || isBeingFencedOrRecovered(service)) startFailover(context, row, service);
  else if (previous) redirectFailover(context, row.sid, previous, row.node);
  else startMoveFromLivingNode(context, row, service);
}

function startFailover(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  if (isRequestedOff(row)) {
    // A node with only stopped services has no armed watchdog: HA calls it fenced, but nothing has reset it
    // (pve-ha-manager 5.2, source). So this does not set `fencedAt`.
    ensureOutageForFailover(context, service.node).movedStopped.push(guestOfSid(row.sid, context.world));
    delete service.move;
    return;
  }
  const { memory, at } = context;
  const unfinished = unfinishedFailoverOf(service);
  // This node never had the guest's data, so its losses are still those of the first outage.
  if (unfinished && findMissingDisks(memory, vmidOfService(row.sid), service)) {
    recordFencing(context, service.node, at);
    redirectFailover(context, row.sid, unfinished, row.node);
    return;
  }
  service.move = recordFailover(context, row.sid, service.node, row.node, at);
  reportFailover(context, row.sid, service.move);
}

function recordFencing(context: HaContext, node: string, movedAt: number): NodeOutageMemory {
  const outage = ensureOutageForFailover(context, node);
  const { wroteAt = movedAt } = context.memory.master ?? {};
  if (outage.kind === 'node-lost') outage.fencedAt = Math.min(outage.fencedAt ?? wroteAt, movedAt);
  outage.confirmed = true;
  return outage;
}

/** Adds to the outage of a node that HA had taken this guest from it by `movedAt`. */
export function recordFailover(context: HaContext, sid: string, from: string, to: string, movedAt: number): HaMove {
  const outage = recordFencing(context, from, movedAt);
  const move = newFailoverMove(context, sid, from, to, movedAt);
  const unfinished = unfinishedFailoverOf(context.memory.services[sid]);
  if (unfinished) move.ranUntil = unfinished.ranUntil ?? unfinished.startedAt;
  outage.moved += 1;
  outage.rescue.push(...(move.rescue ?? []));
  return move;
}

/** Follows a move that only the tasks show, as if it had been seen at the time. */
export function followPastMove(
  context: HaContext,
  current: HaServiceRow,
  service: HaServiceMemory,
  past: PastMove,
  isFailover: boolean,
): void {
  const { sid } = current;
  const { from, to, at, upAt, migratedAt } = past;
  const previous = unfinishedFailoverOf(service);
  service.cameFrom ??= from;
  if (isFailover) {
    service.move = recordFailover(context, sid, from, to, at);
    if (upAt === undefined) reportFailover(context, sid, service.move);
  } else if (previous) {
    redirectFailover(context, sid, previous, to);
  } else {
    service.leaving ??= { at: migratedAt ?? at, state: 'migrate', startFailed: false };
    startMoveFromLivingNode({ ...context, at }, { ...current, node: to, request: 'started' }, service);
    if (service.move?.kind === 'undecided') service.move.kind = 'planned';
    if (service.move && migratedAt === undefined) service.move.isUnexplained = true;
  }
  arriveOnNode(context, sid, service, to);
  service.crm = 'started';
  service.state = upAt === undefined ? 'starting' : 'started';
  if (upAt === undefined) return;
  if (service.move) service.move.endedAtTask = true;
  endMove(context, sid, service, upAt);
}

function startMoveFromLivingNode(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  const { memory, at, world } = context;
  const { sid, node: to } = row;
  const { node: from, leaving } = service;
  const oldNode = memberMemory(memory, from) ?? {};
  const newNode = memberMemory(memory, to) ?? {};
  const kind = classifyMove(context, row, service);
  const startedAt = leaving?.at ?? memory.currentAt ?? at;
  const move: HaMove = { kind, from, to, tried: [to], startedAt, movedAt: at, at: leaving?.at };
  if (sid.startsWith('vm:') && leaving?.state !== 'relocate' && kind !== 'relocated') move.live = true;
  service.move = move;

  if (kind === 'evacuated') {
    oldNode.evacuated = { ...oldNode.evacuated, [sid]: guestOfSid(sid, world) };
  } else if (kind === 'back') {
    newNode.movedBack = { ...newNode.movedBack, [sid]: guestOfSid(sid, world) };
    if (newNode.evacuated) delete newNode.evacuated[sid];
    if (!newNode.open) reportBackFromMaintenance(context, to, newNode);
  } else if (kind === 'relocated') {
    reportHaMove(context, sid, move);
  } else if (isRequestedOff(row)) {
    move.endedAt = at;
    reportHaMove(context, sid, move);
  }
}

function classifyMove(
  { memory, at }: HaContext,
  { sid, node: to }: HaServiceRow,
  service: HaServiceMemory,
): HaMove['kind'] {
  const oldNode = memberMemory(memory, service.node) ?? {};
  const newNode = memberMemory(memory, to) ?? {};
  if (oldNode.mode === 'maintenance' || oldNode.state === 'maintenance') return 'evacuated';
  if (newNode.evacuated?.[sid]) return 'back';

  const hasStartFailed = memory.failed[sid]?.includes(service.node) || service.leaving?.startFailed;
  const neverRan = service.starting !== undefined && service.crm === 'started' && service.state === 'starting';
  if (hasStartFailed || neverRan) return 'relocated';

  const backAt = newNode.backAt ?? 0;
  if (service.home === to && (newNode.open !== undefined || at - backAt <= FAILBACK_WITHIN)) return 'failback';
  // The bot may not have seen where the guest lived before. Then only the time shows that it goes home.
  const leftAt = service.leaving?.at ?? at;
  const mayFailBack = service.home === undefined && service.failback !== false;
  if (mayFailBack && leftAt - backAt <= IMMEDIATE_FAILBACK_WITHIN) return 'failback';

  if (memory.currentAt !== undefined && at - memory.currentAt > MAX_POLL_GAP) return 'undecided';
  return 'planned';
}

/** Takes in all that the row says besides the node. */
function followState(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  const { at } = context;
  const { sid, crm } = row;
  const isLeaving = crm === 'migrate' || crm === 'relocate';
  if (isLeaving) {
    const startFailed = crm === 'relocate' && service.starting !== undefined && service.state === 'starting';
    service.leaving ??= { at, state: crm, startFailed };
  }
  countFailedMoves(context, row, service, isLeaving);
  if (!isLeaving) delete service.leaving;
  if (crm === 'started' && row.state === 'starting') service.starting ??= at;
  else if (!isLeaving) delete service.starting;

  if (crm === 'error') seeServiceInError(context, sid, service);
  else if (service.error !== undefined) seeServiceAfterError(context, row, service);
  recheckDisks(context, sid, service);
  if (crm === 'recovery') seeServiceInRecovery(context, sid, service);
  else endHaRecovery(context, sid, service);
  expireMove(context, sid, service);

  service.state = row.state;
  service.crm = crm || undefined;
  if (row.request) service.request = row.request;
  if (row.failback !== undefined) service.failback = row.failback;
  service.autoRebalance = row.autoRebalance;
  service.group = row.group || undefined;
}

function expireMove(context: HaContext, sid: string, service: HaServiceMemory): void {
  const { at } = context;
  const { move } = service;
  if (!move) return;
  if (move.kind === 'undecided' && at - move.movedAt > COUNTS_AS_PLANNED_AFTER) {
    move.kind = 'planned';
    move.isUnexplained = true;
    if (move.endedAt !== undefined) reportHaMove(context, sid, move);
  }
  if (move.endedAt !== undefined && at - Math.max(move.endedAt, move.foundAt ?? 0) > FORGET_MOVE_AFTER)
    delete service.move;
}
