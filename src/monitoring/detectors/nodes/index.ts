import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import { LONGEST_REBOOT } from '../../../core/alerts/exception-record.ts';
import { endFields, NO_LONGER_SEEN } from '../../../core/alerts/news.ts';
import { MINUTE, roundUpToMinute } from '../../../core/basics/time-units.ts';
import {
  type HaContext,
  type HaServiceMemory,
  isRequestedToRun,
  type NodeMemory,
  type NodeOutageMemory,
  secondsSinceSignOfLife,
} from '../ha/memory.ts';
import { noteEnabledJobs } from '../ha/missed-outage.ts';
import { BELIEVE_MINORITY_AFTER } from '../quorum.ts';
import { endNodeMaintenance, endNodeReboot, hasFailedFailover, isFollowedUp, reportNodeBack } from './back.ts';
import { type AbsenceEvidence, ensureNodeMemory, isGivenUpByHa, weighAbsence } from './evidence.ts';
import { collectGuestsOfOutage, guestsAwaitingHa } from './guests.ts';
import { reportNodeOutage } from './news.ts';
import { noteOverdueShutdown, wasOrderly } from './shutdowns.ts';

/** Decides for each node whether it is away, what kind of outage that is, and when it has ended. Lengths are seconds. */

/** A node that is proven away for this long counts as lost. HA gives a node up at the same time. */
const LOST_AFTER = MINUTE;
/** A node that is only silent, with no other evidence, counts as lost after this time. */
const LOST_BY_SILENCE_AFTER = 3 * MINUTE;
/** Silence is not counted from a timestamp that was last read longer ago than this. */
const STAMP_VALID_FOR = 30;
/** A failover that was found late stays open this long, since an alert that ends at once is posted nowhere. */
const KEEP_LATE_ALERT_FOR = 10 * MINUTE;
/** A node in maintenance that went down in order, and is away for longer, was not just rebooted. */
const OFF_IN_MAINTENANCE_AFTER = 10 * MINUTE;
/** HA starts the guests of a returned node within this time. After it, they get alerts of their own as well. */
const HA_STARTS_WITHIN = 5 * MINUTE;
const MISSES_TO_COUNT_AS_REMOVED = 2;

const NOT_EMPTY_YET = 'it was in maintenance, but not empty yet';
const NOT_BACK_FROM_REBOOT = 'did not come back from its reboot';
const VANISHED_IN_MAINTENANCE = 'it was in maintenance, but no shutdown or reboot was seen';

/** Opens, updates and ends the outage of each node, and reports what is new. */
export function updateNodeOutages(context: HaContext): void {
  const { memory } = context;
  for (const name of Object.keys(memory.nodes).sort()) {
    const node = ensureNodeMemory(memory, name);
    if (!node.open && node.unsolved && isSolved(context, name, node))
      reportNodeBack(context, name, node, node.unsolved);
    const outage = node.open ?? (node.missed ? undefined : openOutageIfAny(context, name, node));
    if (outage) followOutage(context, name, node, outage);
    if ((node.missed ?? 0) >= MISSES_TO_COUNT_AS_REMOVED) forgetNode(context, name, node);
  }
}

function isSolved(context: HaContext, name: string, { unsolved, backAt = 0 }: NodeMemory): boolean {
  if (hasFailedFailover(context, name) || (unsolved && guestsAwaitingHa(context, name, unsolved).length > 0))
    return false;
  if (!unsolved?.isFoundLate) return true;
  return Math.abs(context.at - backAt) >= KEEP_LATE_ALERT_FOR && !hasPendingFailover(context, name);
}

/** The node failed after `aliveAt`, and wrote again before monitoring could miss it. */
export function openOutageFoundLate(context: HaContext, name: string, aliveAt: number, movedAt: number): void {
  const node = ensureNodeMemory(context.memory, name);
  if (node.open && node.open.kind !== 'node-maintenance') return;
  const { stoppedAll = 0 } = node;
  const kind = stoppedAll > aliveAt && stoppedAll < movedAt ? 'node-shutdown' : 'node-lost';
  const outage = openOutage(context, name, node, kind, aliveAt);
  Object.assign(outage, { said: 'found late', isFoundLate: true, confirmed: true, diedAt: aliveAt });
}

function blankOutage(kind: NodeOutageMemory['kind'], startedAt: number): NodeOutageMemory {
  return { kind, startedAt, guests: [], stillDown: [], movedStopped: [], rescue: [], moved: 0 };
}

const lastSeenAlive = ({ alive, lastOnline }: NodeMemory, at: number): number => alive ?? lastOnline ?? at;

function openOutageIfAny(context: HaContext, name: string, node: NodeMemory): NodeOutageMemory | undefined {
  const { at } = context;
  const open = (kind: NodeOutageMemory['kind'], startedAt: number) => openOutage(context, name, node, kind, startedAt);
  if (node.mode === 'maintenance' || isInMaintenanceByManager(node)) {
    const maintenance = open('node-maintenance', Math.min(at, node.modeAt ?? node.stateSince ?? at));
    node.evacuated ??= {};
    delete node.movedBack;
    return maintenance;
  }
  const announcedAt = Math.min(node.modeAt ?? at, node.alive ?? at);
  if (node.mode === 'shutdown') return open('node-shutdown', announcedAt);
  if (!weighAbsence(node, context).isAway) return undefined;
  if (node.mode === 'restart') return open('node-reboot', announcedAt);
  const shutdownAt = orderlyShutdownTime(context, name, node);
  if (shutdownAt !== undefined) return open('node-shutdown', shutdownAt);
  return open('node-lost', lastSeenAlive(node, at));
}

/** What the manager said up to 30 s after the node's return does not count. */
function isInMaintenanceByManager({ state, stateAt, backAt }: NodeMemory): boolean {
  if (state !== 'maintenance') return false;
  return backAt === undefined || (stateAt !== undefined && stateAt > backAt + 30);
}

function openOutage(
  context: HaContext,
  name: string,
  node: NodeMemory,
  kind: NodeOutageMemory['kind'],
  startedAt: number,
) {
  // Another outage is another incident, so the earlier one ends.
  if (node.unsolved) reportNodeBack(context, name, node, node.unsolved, false);
  const outage: NodeOutageMemory = { ...blankOutage(kind, startedAt), noticedAt: context.at, early: true };
  if (node.missedAt) outage.missedAt = node.missedAt;
  node.open = outage;
  if (kind === 'node-lost') delete node.disksInDoubt;
  node.wasFoundAway = node.lastOnline === undefined || undefined;
  collectGuestsOfOutage(context, name, outage);
  noteEnabledJobs(context, name, node);
  return outage;
}

/** Returns the outage of a node that HA takes a service from, and opens one if none was noticed yet. */
export function ensureOutageForFailover(context: HaContext, name: string): NodeOutageMemory {
  const node = ensureNodeMemory(context.memory, name);
  if (node.open?.kind === 'node-maintenance')
    return turnMaintenanceIntoLoss(context, name, node, node.open, NOT_EMPTY_YET);
  if (node.open) return node.open;
  const kind = node.mode === 'shutdown' ? 'node-shutdown' : 'node-lost';
  return openOutage(context, name, node, kind, lastSeenAlive(node, context.at));
}

function turnMaintenanceIntoLoss(
  context: HaContext,
  name: string,
  node: NodeMemory,
  maintenance: NodeOutageMemory,
  cause: string,
) {
  const outage = openOutage(context, name, node, 'node-lost', lastSeenAlive(node, context.at));
  outage.said = maintenance.said;
  outage.cause = cause;
  outage.confirmed = true;
  return outage;
}

export const isBeingFencedOrRecovered = ({ crm }: Pick<HaServiceMemory, 'crm'>) =>
  crm === 'fence' || crm === 'recovery';

/** Says whether HA still has to take a guest from that node, or to get one to run elsewhere. */
function hasPendingFailover({ memory }: HaContext, name: string): boolean {
  return Object.values(memory.services).some((service) => {
    const { node, move } = service;
    if (node === name) return isBeingFencedOrRecovered(service);
    const isUnfinished = move?.kind === 'failover' && move.from === name && !move.failed && move.endedAt === undefined;
    return isUnfinished && isRequestedToRun(service);
  });
}

/** Says whether guests that should run were still on the node when it had been silent for long. */
function diedWithGuests(
  { memory, clusterNow }: HaContext,
  node: NodeMemory,
  services: readonly HaServiceMemory[],
): boolean {
  if (services.some(isBeingFencedOrRecovered)) return true;
  const isSilent = secondsSinceSignOfLife(node, { at: memory.currentAt ?? 0, clusterNow }) >= LOST_AFTER;
  const shouldRun = (service: HaServiceMemory) =>
    service.crm !== 'error' && service.crm !== 'freeze' && isRequestedToRun(service);
  return isSilent && services.some(shouldRun);
}

/** A maintenance may last for any time, but a reboot within it may not. */
function isRebootOverdue(context: HaContext, node: NodeMemory): boolean {
  const { mode, modeAt = context.at } = node;
  return mode === 'restart' && context.at - modeAt > LONGEST_REBOOT && weighAbsence(node, context).isAway;
}

/**
 * In a maintenance that a person asked for, the LRM keeps its mode through a shutdown and a reboot (pve-ha-manager 5.2).
 * So only `stopall` tells them from a crash. Either outage ends when the node is back, and the maintenance then goes on.
 */
function followAbsenceInMaintenance(
  context: HaContext,
  name: string,
  node: NodeMemory,
  maintenance: NodeOutageMemory,
): NodeOutageMemory {
  const { isAway, isProven, seenAliveAt } = weighAbsence(node, context);
  if (!node.requested || node.mode !== 'maintenance' || !isAway || !isProven) return maintenance;
  const shutdownAt = orderlyShutdownTime(context, name, node);
  if (shutdownAt !== undefined) {
    if (context.at - shutdownAt < OFF_IN_MAINTENANCE_AFTER) return maintenance;
    return Object.assign(openOutage(context, name, node, 'node-shutdown', shutdownAt), { said: maintenance.said });
  }
  if (context.at - Math.max(seenAliveAt, node.lastOnline ?? 0) < LOST_BY_SILENCE_AFTER) return maintenance;
  const outage = turnMaintenanceIntoLoss(context, name, node, maintenance, VANISHED_IN_MAINTENANCE);
  // After five minutes Proxmox lists the guests of the node as `unknown`, and those may have run.
  const mayHaveRun = Object.values(context.world.guests).some(
    (guest) => guest.node === name && guest.status !== 'stopped',
  );
  if (!mayHaveRun && outage.guests.length === 0 && !outage.early) outage.wasEmptied = true;
  return outage;
}

function followOutage(context: HaContext, name: string, node: NodeMemory, current: NodeOutageMemory): void {
  const { at, memory } = context;
  const services = Object.values(memory.services).filter((service) => service.node === name);
  let outage = current;
  if (outage.kind === 'node-maintenance' && diedWithGuests(context, node, services)) {
    outage = turnMaintenanceIntoLoss(context, name, node, outage, NOT_EMPTY_YET);
  } else if (outage.kind === 'node-maintenance' && isRebootOverdue(context, node)) {
    outage = turnMaintenanceIntoLoss(context, name, node, outage, NOT_BACK_FROM_REBOOT);
  } else if (outage.kind === 'node-maintenance') {
    outage = followAbsenceInMaintenance(context, name, node, outage);
  }
  if (outage.early) collectGuestsOfOutage(context, name, outage);

  const evidence = weighAbsence(node, context);
  const awaitsHa = hasEnded(node, outage, evidence, services) && guestsAwaitingHa(context, name, outage).length > 0;
  if (awaitsHa || (outage.diedAt && !evidence.isAway)) outage.up ??= at;
  else delete outage.up;
  if (evidence.isAway) noteAway(node, outage, evidence);
  if (node.state === 'fence' || services.some(({ crm }) => crm === 'fence')) outage.fenceSince ??= at;
  if (outage.wasAway && node.online && services.some(isBeingFencedOrRecovered))
    outage.earlyReturn ??= { at, listedAt: {}, begun: [] };
  // Jobs start at a full minute. A node that is gone again before one has sent nothing, or an old answer listed it.
  if (!node.online && outage.earlyReturn?.begun.length === 0 && at <= roundUpToMinute(outage.earlyReturn.at))
    delete outage.earlyReturn;
  if (outage.kind === 'node-lost') reclassifyIfPlanned(context, name, node, outage);

  const isStarting = awaitsHa && at - (outage.up ?? at) < HA_STARTS_WITHIN;
  if (isStarting || hasPendingFailover(context, name) || !hasEnded(node, outage, evidence, services)) {
    escalate(context, node, outage, evidence);
    if (outage.kind === 'node-shutdown' && evidence.isAway) noteOverdueShutdown(context, name, node, outage);
    reportNodeOutage(context, name, node, outage);
    return;
  }
  if (outage.kind === 'node-reboot') endNodeReboot(context, name, node, outage);
  else if (outage.kind === 'node-maintenance') endNodeMaintenance(context, name, node);
  else reportNodeBack(context, name, node, outage, awaitsHa || outage.isFoundLate || hasFailedFailover(context, name));
}

function noteAway(node: NodeMemory, outage: NodeOutageMemory, { seenAliveAt, seenAwayAt }: AbsenceEvidence): void {
  // The node was up again after it was fenced, so its guests may run.
  if (outage.fencedAt !== undefined && (node.alive ?? 0) > outage.fencedAt) {
    delete outage.fencedAt;
    delete outage.fenceSince;
  }
  // Its last timestamp may reach the bot after the first sign of its absence.
  if (outage.kind === 'node-lost' && !outage.diedAt && node.alive !== undefined) outage.startedAt = node.alive;
  outage.wasAway = true;
  if (isGivenUpByHa(node)) outage.at = node.stateSince;
  else if (seenAwayAt > seenAliveAt) outage.at ??= seenAwayAt;
}

/**
 * Without HA services on it, nothing says that a node shuts down or reboots, but Proxmox stops all its guests first.
 * This returns when it did so, if that explains the node's absence.
 */
function orderlyShutdownTime({ memory }: HaContext, name: string, node: NodeMemory): number | undefined {
  const { stoppedAll, startedAll = 0, alive = 0, lastOnline = 0, onlineAt = 0, backAt = 0 } = node;
  if (stoppedAll === undefined || stoppedAll <= backAt) return undefined;
  // A reboot that took quorum with it was no outage of this node, and has set no `backAt`. No poll need have
  // seen the node online since.
  if (stoppedAll <= startedAll && startedAll < onlineAt) return undefined;
  if (!wasOrderly(stoppedAll, Math.max(alive, lastOnline))) return undefined;
  const hasServices = Object.values(memory.services).some(
    (service) => service.node === name && isRequestedToRun(service),
  );
  return hasServices ? undefined : stoppedAll;
}

function plannedKind(context: HaContext, name: string, node: NodeMemory): NodeOutageMemory['kind'] | undefined {
  if (node.mode === 'restart') return 'node-reboot';
  if (node.mode === 'maintenance') return 'node-maintenance';
  if (node.mode === 'shutdown' || orderlyShutdownTime(context, name, node) !== undefined) return 'node-shutdown';
  return undefined;
}

/** The bot may learn only late that the LRM announced the outage, or that `stopall` ran before it. */
function reclassifyIfPlanned(context: HaContext, name: string, node: NodeMemory, outage: NodeOutageMemory): void {
  const kind = plannedKind(context, name, node);
  if (!kind || outage.cause) return;
  outage.kind = kind;
  // A node without HA services goes down in mode `active`, which it may have had for weeks.
  const plannedAt = node.mode === 'active' ? node.stoppedAll : node.modeAt;
  outage.startedAt = Math.min(plannedAt ?? outage.startedAt, outage.startedAt);
  outage.instead = ['node-lost'];
}

function hasEnded(
  node: NodeMemory,
  outage: NodeOutageMemory,
  evidence: AbsenceEvidence,
  services: HaServiceMemory[],
): boolean {
  if (evidence.isAway) return false;
  const isSeenAlive = evidence.seenAliveAt > evidence.seenAwayAt;
  switch (outage.kind) {
    case 'node-lost': {
      const hasWrittenSince = node.alive !== undefined && node.alive > outage.startedAt;
      return isSeenAlive && (node.stamp === undefined || hasWrittenSince);
    }
    case 'node-reboot':
      return outage.wasAway === true && isSeenAlive && services.every(hasSettled);
    case 'node-shutdown':
      return node.mode !== 'shutdown';
    case 'node-maintenance': {
      // A reboot or a shutdown of a node in maintenance does not end the maintenance.
      if (/^(maintenance|restart|shutdown)$/.test(node.mode ?? '')) return false;
      const isStateNewer = node.stateAt !== undefined && node.stateAt > (node.modeAt ?? 0);
      return !(node.state === 'maintenance' && isStateNewer);
    }
  }
}

function hasSettled(service: HaServiceMemory): boolean {
  return service.state === 'started' || service.state === 'error' || !isRequestedToRun(service);
}

/** Notes what makes an outage worse, or explains it. */
function escalate(
  { at, memory }: HaContext,
  node: NodeMemory,
  outage: NodeOutageMemory,
  evidence: AbsenceEvidence,
): void {
  switch (outage.kind) {
    case 'node-lost': {
      // One of two nodes was reported with the lost quorum. Whoever has restored that waits for the next step.
      const wasReported = (outage.noticedAt ?? 0) - (outage.missedAt ?? at) >= BELIEVE_MINORITY_AFTER;
      if (wasReported && Object.keys(memory.nodes).length === 2) outage.confirmed = true;
      // A client that polls slowly has yet to read the node's last timestamp in this poll.
      if (at - (node.lookedAt ?? at) >= STAMP_VALID_FOR) break;
      const awayFor = Math.max(evidence.silentFor, at - (node.lastOnline ?? outage.startedAt));
      const timeLimit = evidence.isProven ? LOST_AFTER : LOST_BY_SILENCE_AFTER;
      const isOverdue = at - outage.startedAt >= timeLimit && awayFor >= LOST_AFTER;
      if (outage.fenceSince !== undefined || isOverdue) outage.confirmed = true;
      break;
    }
    case 'node-reboot':
      if (!evidence.isAway || at - outage.startedAt <= LONGEST_REBOOT) break;
      outage.kind = 'node-lost';
      outage.cause = NOT_BACK_FROM_REBOOT;
      outage.confirmed = true;
      break;
    case 'node-maintenance':
      if (node.requested) outage.cause ??= 'crm-command node-maintenance enable';
      else if (evidence.seenAwayAt > evidence.seenAliveAt) outage.cause ??= 'shutdown with policy migrate';
      break;
  }
}

/** The node is no longer a member. Its open alert ends, without proof of anything. */
function forgetNode(context: HaContext, name: string, node: NodeMemory): void {
  const { memory, at } = context;
  const outage = node.open ?? node.unsolved;
  delete memory.nodes[name];
  if (!outage) return;
  const end = endFields('node-back', ALERT_KEYS.node.of({ node: name }), at, outage.startedAt);
  const words = worded(`${name} is no longer a member of the cluster`);
  const facts = { removed: true, followed: isFollowedUp(context, name) };
  context.report({ ...end, ...NO_LONGER_SEEN, node: name, ...words, facts });
}
