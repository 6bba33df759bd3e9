import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import { endsAs } from '../../../core/alerts/news.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { Advice, CardText } from '../../../core/chat/card.ts';
import { FAILED_POOL_ERROR } from '../../../core/pve/failed-pool.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { formatDuration } from '../../../core/text/format.ts';
import { agePart, vmidAndName } from '../../../core/text/parts.ts';
import { withWayToRecover } from '../../systems/replicas-of-node.ts';
import type { HaServiceRow } from './answers.ts';
import { HA_ERROR_MANUAL_STEPS, reportFailover, takeMissingDisksToReport } from './failover.ts';
import { guestOfSid, type HaContext, type HaServiceMemory, isConfirmedRunning, isIgnoredService } from './memory.ts';
import { adviceToReachDisks, describeWhereDisksAre } from './missing-disks.ts';
import { adviceAfterHaError, startErrorLines } from './start-error.ts';

/** Reports the services that HA has given up (state `error`), or finds no node for (state `recovery`). */

/** Disabling a guest is the first step of its repair. One that stays so for longer than this is meant to be off. */
const REPAIR_TAKES = 15 * MINUTE;
/** The state `recovery` lasts one round of HA, and so fewer seconds than these, unless there is nowhere to go. */
const RECOVERY_TAKES = 20;

export function seeServiceInError(context: HaContext, sid: string, service: HaServiceMemory): void {
  delete service.errorLeftAt;
  if (service.error !== undefined) return;
  service.error = context.at;
  const { move } = service;
  if (move?.kind !== 'failover' || move.endedAt !== undefined) {
    reportHaError(context, sid, service, 'opens');
    return;
  }
  move.failed = true;
  const { open, unsolved } = context.memory.nodes[move.from] ?? {};
  const outage = open ?? unsolved;
  if (outage && !outage.givenUp?.includes(sid)) outage.givenUp = [...(outage.givenUp ?? []), sid];
  reportFailover(context, sid, move);
}

function errorSince(sid: string, { error }: HaServiceMemory): number {
  if (error === undefined) throw new Error(`HA service ${sid} is not known to be in error`);
  return error;
}

export function reportHaError(
  context: HaContext,
  sid: string,
  service: HaServiceMemory,
  phase: 'opens' | 'goes-on',
): void {
  const { world } = context;
  const guest = guestOfSid(sid, world);
  const since = errorSince(sid, service);
  const title = `HA ERROR: ${vmidAndName(guest)} on ${service.node}, HA gave up`;
  const missing = takeMissingDisksToReport(context, sid);
  const status = world.guests[guest.vmid]?.status;
  let meaning: CardText = 'HA will not start the guest again by itself.';
  const error = service.failedStart?.error;
  let advice = adviceAfterHaError(error);
  if (missing) {
    meaning = describeWhereDisksAre(guest, missing);
    advice = adviceToReachDisks(guest, missing);
  } else if (status !== 'stopped') {
    if (status === 'running') meaning = 'The guest was last seen running, but HA no longer protects it.';
    advice = {
      ...advice,
      further: ['If the guest still runs, setting it to disabled stops it, so choose a time when it may be down.'],
    };
  }
  const words = worded(title, [...startErrorLines(guest, error), meaning], advice);
  context.report({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    phase,
    guest,
    node: service.node,
    at: since,
    startedAt: since,
    ...(!missing && FAILED_POOL_ERROR.test(error ?? '') ? withWayToRecover(words, service.node, world) : words),
    facts: { needsManual: HA_ERROR_MANUAL_STEPS, missingDisks: missing, error },
  });
}

/** The service has left the state `error`. Its alert is resolved only when the guest runs again. */
export function seeServiceAfterError(context: HaContext, row: HaServiceRow, service: HaServiceMemory): void {
  const { at, world } = context;
  const { sid, request = 'started' } = row;
  const guest = guestOfSid(sid, world);
  const name = vmidAndName(guest);
  const runs = isIgnoredService(row) ? world.guests[guest.vmid]?.status === 'running' : isConfirmedRunning(row);
  service.errorLeftAt ??= at;
  if (runs || service.move?.failed) {
    const text = `${name} is no longer in HA error, after ${formatDuration(at - errorSince(sid, service))}`;
    endHaError(context, sid, service, text, true);
  } else if (request !== 'started' && at - service.errorLeftAt >= REPAIR_TAKES) {
    endHaError(context, sid, service, `${name} is set to ${request} in HA, and was not started again`, false);
  }
}

export function endHaError(
  context: HaContext,
  sid: string,
  service: HaServiceMemory,
  title: CardText,
  isResolved: boolean,
) {
  const startedAt = errorSince(sid, service);
  delete service.error;
  delete service.errorLeftAt;
  // A failed failover has no alert of its own: it is part of its node's.
  if (service.move?.failed) return;
  context.report({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    ...endsAs(isResolved),
    guest: guestOfSid(sid, context.world),
    node: service.node,
    at: startedAt,
    startedAt,
    endedAt: context.at,
    ...worded(title),
    facts: { needsManual: HA_ERROR_MANUAL_STEPS },
  });
}

/** The service is in the state `recovery`. That is reported once, if it lasts. */
export function seeServiceInRecovery(context: HaContext, sid: string, service: HaServiceMemory): void {
  const { at, world } = context;
  service.recoverySince ??= at;
  const since = service.recoverySince;
  if (at - since <= RECOVERY_TAKES || service.stalled) return;
  service.stalled = true;
  const { node } = service;
  const guest = guestOfSid(sid, world);
  const lines = ['HA finds no other node on which its rules allow the guest to run.'];
  let advice: Advice = {
    id: 'give-ha-a-node',
    says: 'bring a node back, or change its rules under Datacenter → HA.',
    needs: 'any',
    otherwise: 'You can change its rules under Datacenter → HA.',
  };
  if (Object.values(context.memory.jobs).some((job) => job.guest === guest.vmid)) {
    lines.push(
      `Only ${node} has its newest changes. If HA gets another node first, it starts the guest there without them, or fails for lack of a replica.`,
    );
    advice = {
      ...advice,
      says: `bring ${node} back before any other node, and wait until the guest runs.`,
      needs: [node],
    };
  }
  const wording = worded(cardText`Failover WAITS: ${vmidAndName(guest)}${agePart(at - since)}`, lines, advice);
  context.report({ ...stalledRecoveryFields(context, sid, service.node, since), ...wording });
}

/** A recovery that was reported as stalled is reported once more, with its end. */
export function endHaRecovery(context: HaContext, sid: string, service: HaServiceMemory): void {
  const { at, world } = context;
  const { recoverySince: since, move } = service;
  if (since === undefined) return;
  if (service.stalled) {
    const failedNode = move?.kind === 'failover' ? move.from : service.node;
    const text = `HA found a node for ${vmidAndName(guestOfSid(sid, world))}, after ${formatDuration(at - since)}`;
    context.report({ ...stalledRecoveryFields(context, sid, failedNode, since), endedAt: at, ...worded(text) });
  }
  delete service.recoverySince;
  delete service.stalled;
}

function stalledRecoveryFields({ world }: HaContext, sid: string, node: string, since: number) {
  return {
    kind: 'recovery-stalled',
    severity: 'critical',
    incident: ALERT_KEYS.node.of({ node }),
    phase: 'goes-on',
    guest: guestOfSid(sid, world),
    node,
    from: node,
    at: since,
    startedAt: since,
  } as const;
}
