import { duration } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import type { ServiceRow } from './answers.ts';
import { guestOf, type Saying, type ServiceMemory } from './memory.ts';

/** A guest that HA wants elsewhere and cannot move: it tries again and again, and the guest runs where it is. */

/** Moves in a row that failed before it is news; one may fail by chance. */
const TRIES = 3;
/** Seconds without another try after which HA has given it up. */
const CALM = 600;

/** Before the row is noted: a move that ends on the node where it began has failed. */
export function seeTries(saying: Saying, { sid }: ServiceRow, service: ServiceMemory, leaving: boolean): void {
  const { at } = saying;
  const { tries } = service;
  if (!leaving && service.leaving) {
    const { at: begun } = service.leaving;
    service.tries = { ...tries, count: (tries?.count ?? 0) + 1, since: tries?.since ?? begun, last: at };
    if (service.tries.count < TRIES || service.tries.told) return;
    service.tries.told = true;
    sayFailing(saying, sid, service, service.tries);
  } else if (!leaving && tries && at - tries.last > CALM) endTries(saying, sid, service);
}

function sayFailing(
  saying: Saying,
  sid: string,
  service: ServiceMemory,
  { since, count }: { since: number; count: number },
) {
  const { at, say, world } = saying;
  const guest = guestOf(sid, world);
  const { node, target } = service;
  const to = target !== undefined && target !== node ? target : undefined;
  const other = to === undefined ? companion(saying, sid, node, since) : undefined;
  const where = to ?? other?.to;
  say({
    kind: 'ha-move-failing',
    severity: 'warning',
    incident: `ha/${sid}/move`,
    phase: 'opens',
    guest,
    node,
    from: node,
    ...(where ? { to: where } : {}),
    at,
    startedAt: since,
    text: [
      `HA FAILS to move ${guestName(guest)} ${to ? `to ${to}` : `away from ${node}`}, ${count} times`,
      `It stays on ${node}. HA tries again and again, and does not stop by itself.`,
      ...(other ? [`It probably should go to ${other.to}, as ${other.name} did at the same time.`] : []),
      `Next: read the log of its failed migration on ${node}, and fix what that names.`,
    ].join('\n'),
    facts: { tries: count },
  });
}

/** Another guest that left the same node at the same time, and arrived. */
function companion({ memory, world }: Saying, sid: string, node: string, since: number) {
  for (const [other, { move }] of Object.entries(memory.services))
    if (other !== sid && move?.from === node && Math.abs(move.startedAt - since) <= 60)
      return { to: move.to, name: guestName(guestOf(other, world)) };
  return undefined;
}

/** It arrived on `to`, HA no longer tries, or it was removed from HA. */
export function endTries({ at, say, world }: Saying, sid: string, service: ServiceMemory, to?: string): void {
  const { tries, node } = service;
  delete service.tries;
  delete service.target;
  if (!tries?.told) return;
  const guest = guestOf(sid, world);
  const stays = service.missed
    ? `${guestName(guest)} was removed from HA`
    : `HA no longer tries to move ${guestName(guest)}: it stays on ${node}`;
  say({
    kind: 'ha-move-failing',
    severity: 'warning',
    incident: `ha/${sid}/move`,
    phase: 'ends',
    // That it could be moved is proven only by a move.
    ...(to ? {} : { unseen: true }),
    guest,
    node,
    from: node,
    ...(to ? { to } : {}),
    at,
    startedAt: tries.since,
    endedAt: at,
    text: to ? `${guestName(guest)} moved to ${to}, after ${duration(at - tries.since)}` : stays,
  });
}
