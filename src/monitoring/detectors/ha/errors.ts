import { duration } from '../../../core/text/format.ts';
import { MINUTE } from '../../../core/time-units.ts';
import { guestName } from '../guest-names.ts';
import type { DetectedNews, NewsFacts } from '../step.ts';
import type { ServiceRow } from './answers.ts';
import { wayToDisks, whereDisksAre } from './copies.ts';
import { AFTER_ERROR, disksToSay, NEEDS_MANUAL, sayFailover } from './failover.ts';
import { guestOf, isConfirmedRunning, type Saying, type ServiceMemory } from './memory.ts';

/** Reports the services that HA has given up (state `error`), or finds no node for (state `recovery`). */

/** Disabling a guest is the first step of its repair. One that stays so for longer than this is meant to be off. */
const REPAIR_TAKES = 15 * MINUTE;
/** The state `recovery` lasts one round of HA, and so fewer seconds than these, unless there is nowhere to go. */
const RECOVERY_TAKES = 20;

export function seeError(context: Saying, sid: string, service: ServiceMemory): void {
  delete service.errorLeftAt;
  if (service.error !== undefined) return;
  service.error = context.at;
  const { move } = service;
  if (move?.kind !== 'failover' || move.endedAt !== undefined) {
    sayError(context, sid, service, 'opens');
    return;
  }
  move.failed = true;
  const { open, unsolved } = context.memory.nodes[move.from] ?? {};
  const outage = open ?? unsolved;
  if (outage && !outage.givenUp?.includes(sid)) outage.givenUp = [...(outage.givenUp ?? []), sid];
  sayFailover(context, sid, move);
}

function errorSince(sid: string, { error }: ServiceMemory): number {
  if (error === undefined) throw new Error(`HA service ${sid} is not known to be in error`);
  return error;
}

export function sayError(context: Saying, sid: string, service: ServiceMemory, phase: 'opens' | 'goes-on'): void {
  const { world } = context;
  const guest = guestOf(sid, world);
  const since = errorSince(sid, service);
  const lines = [`HA ERROR: ${guestName(guest)} on ${service.node}, HA gave up`];
  const facts: NewsFacts = { needsManual: NEEDS_MANUAL };
  const missing = disksToSay(context, sid);
  if (missing) {
    lines.push(whereDisksAre(guest, missing), ...wayToDisks(guest, missing));
    facts.missingDisks = missing;
  } else {
    const isRunning = world.guests[guest.vmid]?.status === 'running';
    if (isRunning) lines.push('It was last seen running, but HA no longer protects it.');
    else lines.push('HA does not start it again by itself.');
    lines.push(`Next: ${AFTER_ERROR}.`);
  }
  context.say({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    phase,
    guest,
    node: service.node,
    at: since,
    startedAt: since,
    text: lines.join('\n'),
    facts,
  });
}

/** The service has left the state `error`. Its alert is resolved only when the guest runs again. */
export function seeAfterError(context: Saying, row: ServiceRow, service: ServiceMemory): void {
  const { at, world } = context;
  const { sid, request = 'started' } = row;
  const name = guestName(guestOf(sid, world));
  service.errorLeftAt ??= at;
  if (isConfirmedRunning(row) || service.move?.failed) {
    const text = `${name} is no longer in HA error, after ${duration(at - errorSince(sid, service))}`;
    endError(context, sid, service, text, true);
  } else if (request !== 'started' && at - service.errorLeftAt >= REPAIR_TAKES) {
    endError(context, sid, service, `${name} is set to ${request} in HA, and was not started again`, false);
  }
}

export function endError(context: Saying, sid: string, service: ServiceMemory, text: string, isResolved: boolean) {
  const startedAt = errorSince(sid, service);
  delete service.error;
  delete service.errorLeftAt;
  // A failed failover has no alert of its own: it is part of its node's.
  if (service.move?.failed) return;
  context.say({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    phase: 'ends',
    unseen: isResolved ? undefined : true,
    guest: guestOf(sid, context.world),
    node: service.node,
    at: startedAt,
    startedAt,
    endedAt: context.at,
    text,
    facts: { needsManual: NEEDS_MANUAL },
  });
}

/** The service is in the state `recovery`. That is reported once, if it lasts. */
export function seeServiceInRecovery(context: Saying, sid: string, service: ServiceMemory): void {
  const { at, world } = context;
  service.recoverySince ??= at;
  const since = service.recoverySince;
  if (at - since <= RECOVERY_TAKES || service.stalled) return;
  service.stalled = true;
  const text = [
    `Failover WAITS: ${guestName(guestOf(sid, world))}, for ${duration(at - since)}`,
    'HA finds no other node on which its rules allow it to run.',
    'Next: bring a node back, or change its rules under Datacenter → HA.',
  ].join('\n');
  context.say({ ...stalledRecoveryFields(context, sid, service.node, since), text });
}

/** A recovery that was reported as stalled is reported once more, with its end. */
export function endRecovery(context: Saying, sid: string, service: ServiceMemory): void {
  const { at, world } = context;
  const { recoverySince: since, move } = service;
  if (since === undefined) return;
  if (service.stalled) {
    const failedNode = move?.kind === 'failover' ? move.from : service.node;
    const text = `HA found a node for ${guestName(guestOf(sid, world))}, after ${duration(at - since)}`;
    context.say({ ...stalledRecoveryFields(context, sid, failedNode, since), endedAt: at, text });
  }
  delete service.recoverySince;
  delete service.stalled;
}

function stalledRecoveryFields(
  { world }: Saying,
  sid: string,
  node: string,
  since: number,
): Omit<DetectedNews, 'text'> {
  return {
    kind: 'recovery-stalled',
    severity: 'critical',
    incident: `node/${node}`,
    phase: 'goes-on',
    guest: guestOf(sid, world),
    node,
    from: node,
    at: since,
    startedAt: since,
  };
}
