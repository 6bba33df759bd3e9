import { type Wording, worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import type { DataLoss, GuestName } from '../../../core/alerts/news.ts';
import type { FactsToReport } from '../../../core/alerts/news-kinds.ts';
import type { CardText } from '../../../core/chat/card.ts';
import { haMoveTo, vmidOfService } from '../../../core/ha/ha-moves.ts';
import { describePlaceOfCopy, findSentCopy } from '../../../core/recovery/sent-copy.ts';
import { copiedDisks, findZfsCopyReport } from '../../../core/systems/zfs-copies.ts';
import { cardText, cardTextParts, mapCardTextWords } from '../../../core/text/card-text.ts';
import { capitalize } from '../../../core/text/format.ts';
import { vmidAndName } from '../../../core/text/parts.ts';
import { stated } from '../../../core/text/stated.ts';
import { wasSeenRunningCutOff } from '../nodes/outage-bounds.ts';
import { followEndangeredJobs } from './aftermath.ts';
import { describeDataLoss, estimateDataLoss, findJobOfMove, refineLossByDisk } from './data-loss.ts';
import { downtimeClaim, downtimeOf } from './downtime.ts';
import { noteLateReplication } from './late-replication.ts';
import type { HaContext, HaMemory, HaMove, HaServiceMemory, NodeMemory, RescueJob } from './memory.ts';
import { guestOfSid } from './memory.ts';
import { describeWhereDisksAre, findMissingDisks, type MissingDisksFact } from './missing-disks.ts';
import { adviceAfterHaError, startErrorLines } from './start-error.ts';
import { haViewOf } from './view.ts';

/** Follows the failover of one guest, and reports where it went and what it lost. */

/** Makes the move of a guest whose node went away. */
export function newFailoverMove(context: HaContext, sid: string, from: string, to: string, movedAt: number): HaMove {
  const { memory, at } = context;
  const node = memory.nodes[from] ?? {};
  const lastSeenAt = node.alive ?? node.lastOnline ?? node.open?.startedAt ?? memory.currentAt ?? at;
  const aliveAt = node.open?.diedAt ?? lastSeenAt;
  const vmid = vmidOfService(sid);
  noteLateReplication(context, vmid, from, to);
  const dataLoss = estimateDataLoss(memory, vmid, from, to, aliveAt);
  const ordered = node.open?.kind === 'node-shutdown' || node.mode === 'shutdown';
  return {
    kind: 'failover',
    from,
    to,
    tried: [to],
    startedAt: ordered ? Math.min(node.open?.startedAt ?? aliveAt, aliveAt) : aliveAt,
    ranUntil: ordered ? undefined : dataLoss.lastAlive,
    isFoundLate: node.open?.isFoundLate,
    movedAt,
    foundAt: at,
    fencedAt: ordered ? undefined : (node.open?.fencedAt ?? movedAt),
    ordered,
    cause: failoverCause(node, ordered, aliveAt),
    dataLoss,
    rescue: findOverwritingJobs(memory, vmid, from, to, dataLoss),
  };
}

/** Finds the job that would overwrite on the old node what the new one never got. */
function findOverwritingJobs(memory: HaMemory, vmid: number, from: string, to: string, loss: DataLoss): RescueJob[] {
  const job = findJobOfMove(memory, vmid, { from, to });
  const isNothingLost = loss.seconds?.[1] === 0;
  if (!job || isNothingLost) return [];
  return [{ job, returns: from }];
}

/** HA, or a person after a failure, has sent the guest to yet another node before it ran. That is still the same outage. */
export function redirectFailover(context: HaContext, sid: string, move: HaMove, to: string): void {
  const { memory } = context;
  const { from, startedAt, rescue = [] } = move;
  const aliveAt = move.ordered ? (move.dataLoss?.lastAlive ?? startedAt) : startedAt;
  const vmid = vmidOfService(sid);
  move.to = to;
  move.tried.push(to);
  // HA itself takes the disks along, from the copy that it started from.
  if (!move.failed && move.dataLoss?.seconds) {
    reportFailover(context, sid, move);
    return;
  }
  if (to !== from) {
    move.dataLoss = estimateDataLoss(memory, vmid, from, to, aliveAt);
    move.rescue = [...rescue, ...findOverwritingJobs(memory, vmid, from, to, move.dataLoss)];
    refineLossOfMove(context, sid, move);
    followEndangeredJobs(context, from, move.rescue);
  } else if (rescue.length > 0) {
    move.dataLoss = { basis: `replication may have overwritten ${from}`, seconds: null };
  } else {
    move.dataLoss = { basis: 'its own disks', seconds: [0, 0] };
  }
  if (!move.failed) reportFailover(context, sid, move);
}

/** Returns the failover since which the guest has not run. */
export const unfinishedFailoverOf = (service: HaServiceMemory | undefined): HaMove | undefined =>
  service?.move?.kind === 'failover' && service.move.endedAt === undefined ? service.move : undefined;

export const ORDERLY_SHUTDOWN_CAUSE = 'node was shut down in order';

function failoverCause(node: NodeMemory, wasShutDown: boolean, aliveAt: number): string {
  if (wasShutDown) return ORDERLY_SHUTDOWN_CAUSE;
  if (node.open?.isFoundLate) return 'found after the bot was away';
  if (wasSeenRunningCutOff(node, aliveAt)) return 'network partition, node reset by its watchdog';
  return 'node lost';
}

/** Refines the data loss of a move by where its disks lie, once that is known. It returns whether the loss has changed. */
export function refineLossOfMove({ memory }: HaContext, sid: string, move: HaMove): boolean {
  const { disks, to, dataLoss } = move;
  if (!disks || !dataLoss) return false;
  const hasReplica = findJobOfMove(memory, vmidOfService(sid), move) !== undefined;
  move.dataLoss = refineLossByDisk(dataLoss, disks, to, hasReplica);
  return move.dataLoss !== dataLoss;
}

type FailoverState = 'starting' | 'running' | 'failed';

function failoverState({ endedAt, failed }: HaMove): FailoverState {
  if (endedAt !== undefined) return 'running';
  return failed ? 'failed' : 'starting';
}

/** Reports the failover as it stands: the guest is starting, runs again, or has failed. */
export function reportFailover(context: HaContext, sid: string, move: HaMove): void {
  const guest = guestOfSid(sid, context.world);
  const { from, to, startedAt, endedAt, dataLoss } = move;
  const missing = takeMissingDisksToReport(context, sid);
  const hasFailed = failoverState(move) === 'failed';
  const error = endedAt === undefined ? context.memory.services[sid]?.failedStart?.error : undefined;
  const [firstTarget] = move.tried;
  context.report({
    kind: hasFailed ? 'ha-failover-failed' : 'ha-failover',
    severity: move.ordered && !hasFailed ? 'warning' : 'critical',
    incident: ALERT_KEYS.node.of({ node: from }),
    phase: 'goes-on',
    guest,
    from,
    to: hasFailed || to === from ? firstTarget : to,
    at: hasFailed ? context.at : move.movedAt,
    startedAt,
    node: hasFailed ? to : undefined,
    endedAt,
    dataLoss: missing?.lossFromCopy ?? dataLoss,
    ...failoverWording(guest, move, missing, error),
    facts: { ...failoverFacts(context, sid, move, missing), error },
  });
}

function failoverFacts({ memory, world }: HaContext, sid: string, move: HaMove, missing: MissingDisksFact | undefined) {
  const state = failoverState(move);
  const ram = world.memory[move.to];
  const facts: FactsToReport<'ha-failover'> = {
    cause: move.cause ?? 'node lost',
    state,
    fencedAt: move.fencedAt,
    tried: move.tried.length > 1 || state === 'failed' ? move.tried : undefined,
    downtime: downtimeOf(move),
    isFoundLate: move.isFoundLate,
    rescue: move.rescue?.length ? move.rescue : undefined,
    missingDisks: missing,
    memory: ram && { node: move.to, used: ram.used, total: ram.total },
    failback: memory.services[sid]?.failback || undefined,
    movesBack: haMoveTo(haViewOf(memory), vmidOfService(sid), move.from, move.to).moves === 'will' || undefined,
    note: move.dataLoss?.ifCutOff
      ? 'if the node was only cut off, its guests wrote longer: see dataLoss.ifCutOff'
      : undefined,
  };
  if (state === 'failed') return { ...facts, instead: ['ha-failover'], needsManual: HA_ERROR_MANUAL_STEPS };
  return move.failed ? { ...facts, instead: ['ha-failover-failed'] } : facts;
}

/** Returns where the disks of a service are if it lacks them, and remembers that as reported. */
export function takeMissingDisksToReport({ memory, world }: HaContext, sid: string): MissingDisksFact | undefined {
  const service = memory.services[sid];
  if (!service) return undefined;
  const missing = findMissingDisks(memory, vmidOfService(sid), service);
  if (missing) service.saidDisks = JSON.stringify(missing);
  else delete service.saidDisks;
  const { move } = service;
  const best = missing?.copies[0];
  const place = { vmid: vmidOfService(sid), node: missing?.from ?? '' };
  const sent = missing && !best && findSentCopy(copiedDisks(place, findZfsCopyReport(world.systems)));
  if (sent) return { ...missing, sentTo: describePlaceOfCopy(sent) };
  if (!missing || !best || move?.kind !== 'failover') return missing;
  const aliveAt = move.ordered ? (move.dataLoss?.lastAlive ?? move.startedAt) : move.startedAt;
  const ofReplica = estimateDataLoss(memory, vmidOfService(sid), move.from, best.node, aliveAt);
  const lacksDisk = move.disks?.some(({ shared, leftOut, storage }) => storage && leftOut && !shared);
  if (!ofReplica.seconds || lacksDisk) return missing;
  return { ...missing, lossFromCopy: { ...ofReplica, isForecast: true } };
}

/** The value of the fact `needsManual`. People are shown `adviceAfterHaError`. */
export const HA_ERROR_MANUAL_STEPS = 'set state disabled, fix, set state started';

function failoverWording(
  guest: GuestName,
  move: HaMove,
  missing: MissingDisksFact | undefined,
  error?: string,
): Wording {
  const { from, to, dataLoss } = move;
  const obstacles: CardText[] = startErrorLines(guest, error);
  if (missing) obstacles.push(describeWhereDisksAre(guest, missing));
  if (missing?.fromIsUp) obstacles.push(`${from} is up again.`);

  if (failoverState(move) === 'failed') {
    const says = 'move the guest to a node that has its disks, as the card of this alert says.';
    const advice = missing ? { id: 'reach-disks', says, needs: [] } : adviceAfterHaError(error);
    return worded(`Failover FAILED: ${vmidAndName(guest)} from ${from}, in error on ${to}`, obstacles, advice);
  }
  const route = to === from ? `back on ${from}` : `from ${from} to ${to}`;
  const downtime = downtimeOf(move);
  const progress = downtime === undefined ? 'starting' : stated.downtime(downtimeClaim(guest.vmid, downtime));
  const title = cardText`Failover: ${vmidAndName(guest)} ${route}, ${progress}`;
  if (!dataLoss || missing) return worded(title, obstacles);
  const loss = cardTextParts(describeDataLoss(guest.vmid, dataLoss));
  return worded(title, [...obstacles, cardText`${mapCardTextWords(loss.slice(0, 1), capitalize)}${loss.slice(1)}.`]);
}
