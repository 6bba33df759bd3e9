import { duration } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import type { ServiceRow } from './answers.ts';
import { wayToDisks, whereDisksAre } from './copies.ts';
import { AFTER_ERROR, disksToSay, NEEDS_MANUAL, sayFailover } from './failover.ts';
import { guestOf, type Saying, type ServiceMemory } from './memory.ts';

/** Services that HA gave up, or has no node for. */

export function seeError(saying: Saying, sid: string, service: ServiceMemory): void {
  delete service.errorLeftAt;
  if (service.error !== undefined) return;
  service.error = saying.at;
  const { move } = service;
  if (move?.kind !== 'failover' || move.endedAt !== undefined) {
    sayError(saying, sid, service, 'opens');
    return;
  }
  move.failed = true;
  const { open, unsolved } = saying.memory.nodes[move.from] ?? {};
  const trouble = open ?? unsolved;
  if (trouble && !trouble.givenUp?.includes(sid)) trouble.givenUp = [...(trouble.givenUp ?? []), sid];
  sayFailover(saying, sid, move);
}

export function sayError(saying: Saying, sid: string, service: ServiceMemory, phase: 'opens' | 'goes-on'): void {
  const { say, world } = saying;
  const guest = guestOf(sid, world);
  const missing = disksToSay(saying, sid);
  const state =
    world.guests[guest.vmid]?.status === 'running'
      ? 'It was last seen running, but HA no longer protects it.'
      : 'HA does not start it again by itself.';
  say({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    phase,
    guest,
    node: service.node,
    at: service.error!,
    startedAt: service.error!,
    text: [
      `HA ERROR: ${guestName(guest)} on ${service.node}, HA gave up`,
      ...(missing ? [whereDisksAre(guest, missing), ...wayToDisks(guest, missing)] : [state, `Next: ${AFTER_ERROR}.`]),
    ].join('\n'),
    facts: { needsManual: NEEDS_MANUAL, ...(missing ? { missingDisks: missing } : {}) },
  });
}

/** Seconds for which a guest may be disabled as the first step of its repair, before that is taken to be meant. */
const REPAIR = 900;

/** It has left the state error. Only a guest that runs again is well. */
export function seeAfterError(saying: Saying, row: ServiceRow, service: ServiceMemory): void {
  const { at, world } = saying;
  const guest = guestName(guestOf(row.sid, world));
  const isUp = row.crm === 'started' && row.state === 'started';
  service.errorLeftAt ??= at;
  if (isUp || service.move?.failed) {
    endError(
      saying,
      row.sid,
      service,
      `${guest} is no longer in HA error, after ${duration(at - service.error!)}`,
      true,
    );
  } else if ((row.request ?? 'started') !== 'started' && at - service.errorLeftAt >= REPAIR)
    endError(
      saying,
      row.sid,
      service,
      `${guest} is set to ${row.request ?? 'stopped'} in HA, and was not started again`,
      false,
    );
}

export function endError(saying: Saying, sid: string, service: ServiceMemory, text: string, isWell: boolean): void {
  const { at, say, world } = saying;
  const startedAt = service.error!;
  delete service.error;
  delete service.errorLeftAt;
  if (service.move?.failed) return;
  say({
    kind: 'service-error',
    severity: 'critical',
    incident: `ha/${sid}`,
    phase: 'ends',
    ...(isWell ? {} : { unseen: true }),
    guest: guestOf(sid, world),
    node: service.node,
    at: startedAt,
    startedAt,
    endedAt: at,
    text,
    facts: { needsManual: NEEDS_MANUAL },
  });
}

export function sayRecovery({ at, say, world }: Saying, sid: string, service: ServiceMemory, endedAt?: number): void {
  const guest = guestOf(sid, world);
  const since = service.recoverySince!;
  say({
    kind: 'recovery-stalled',
    severity: 'critical',
    incident: `node/${service.node}`,
    phase: 'goes-on',
    guest,
    node: service.node,
    from: service.node,
    at: since,
    startedAt: since,
    ...(endedAt === undefined ? {} : { endedAt }),
    text:
      endedAt === undefined
        ? [
            `Failover WAITS: ${guestName(guest)}, for ${duration(at - since)}`,
            'HA finds no other node on which its rules allow it to run.',
            'Next: bring a node back, or change its rules under Datacenter → HA.',
          ].join('\n')
        : `HA found a node for ${guestName(guest)}, after ${duration(endedAt - since)}`,
  });
}

/** Said once more, with its end, if it was said at all. */
export function endRecovery(saying: Saying, sid: string, service: ServiceMemory): void {
  const from = service.move?.kind === 'failover' ? service.move.from : service.node;
  if (service.stalled) sayRecovery(saying, sid, { ...service, node: from }, saying.at);
  delete service.recoverySince;
  delete service.stalled;
}
