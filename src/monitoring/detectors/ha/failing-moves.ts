import { worded } from '../../../core/alerts/advice.ts';
import { endFields, endsAs } from '../../../core/alerts/news.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { CardText } from '../../../core/chat/card.ts';
import { asCode, cardText } from '../../../core/text/card-text.ts';
import { formatDuration } from '../../../core/text/format.ts';
import { guestPart, quoted, vmidAndName } from '../../../core/text/parts.ts';
import type { HaServiceRow } from './answers.ts';
import { guestOfSid, type HaContext, type HaServiceMemory } from './memory.ts';

/** Detects a guest that HA wants elsewhere and cannot move. HA tries again and again, and the guest runs where it is. */

/** This many moves in a row must fail before that is news, since one may fail by chance. */
const FAILURES_TO_REPORT = 3;
/** After this time without another try, HA has given it up. */
const GIVEN_UP_AFTER = 10 * MINUTE;

/** A move that ends on the node where it began has failed. This must run before `service.leaving` is cleared. */
export function countFailedMoves(
  context: HaContext,
  { sid }: HaServiceRow,
  service: HaServiceMemory,
  isLeaving: boolean,
): void {
  if (isLeaving) return;
  const { at } = context;
  const { tries, leaving } = service;
  if (!leaving) {
    if (tries && at - tries.last > GIVEN_UP_AFTER) endFailedMoves(context, sid, service);
    return;
  }
  service.tries = { ...tries, count: (tries?.count ?? 0) + 1, since: tries?.since ?? leaving.at, last: at };
  if (service.tries.count < FAILURES_TO_REPORT || service.tries.told) return;
  service.tries.told = true;
  reportFailingMove(context, sid, service, service.tries);
}

function reportFailingMove(
  context: HaContext,
  sid: string,
  { node, target, failedMove }: HaServiceMemory,
  { since, count }: { since: number; count: number },
): void {
  const guest = guestOfSid(sid, context.world);
  const knownTarget = target === node ? undefined : target;
  const companion = knownTarget === undefined ? findCompanion(context, sid, node, since) : undefined;
  const direction = knownTarget ? `to ${knownTarget}` : `away from ${node}`;
  const title = `HA FAILS to move ${vmidAndName(guest)} ${direction}, at least ${count} times`;
  const lines: CardText[] = [`The guest stays on ${node}. HA tries again and again, and does not stop by itself.`];
  if (failedMove) lines.unshift([quoted(failedMove.error)]);
  if (companion)
    lines.push(cardText`The guest should probably go to ${companion.to}, as ${companion.name} did at the same time.`);
  // A failover leaves this drive behind, and HA's way back then fails on it (PVE 9.2).
  const [, drive] = /volume '(\w[\w./-]*\/vm-\d+-cloudinit)' already exists/.exec(failedMove?.error ?? '') ?? [];
  const says = drive
    ? cardText`delete its old cloud-init drive, as root on ${knownTarget ?? 'the target node'}: ${asCode(`zfs destroy ${drive}`)}`
    : `read the log of its failed migration on ${node}, and fix what that names.`;
  context.report({
    kind: 'ha-move-failing',
    severity: 'warning',
    incident: `ha/${sid}/move`,
    phase: 'opens',
    guest,
    node,
    from: node,
    to: knownTarget ?? companion?.to,
    at: context.at,
    startedAt: since,
    ...worded(title, lines, { id: 'read-migration-log', says, needs: [node] }),
    facts: { tries: count },
  });
}

/** Finds another guest that left the same node at the same time, and arrived. */
function findCompanion({ memory, world }: HaContext, sid: string, node: string, since: number) {
  for (const [otherSid, { move }] of Object.entries(memory.services)) {
    if (otherSid !== sid && move?.from === node && Math.abs(move.startedAt - since) <= MINUTE) {
      return { to: move.to, name: guestPart(guestOfSid(otherSid, world)) };
    }
  }
  return undefined;
}

/** The guest has arrived on `to`, or HA no longer tries, or the guest was removed from HA. */
export function endFailedMoves(context: HaContext, sid: string, service: HaServiceMemory, to?: string): void {
  const { at, world } = context;
  const { tries, node } = service;
  delete service.tries;
  delete service.target;
  if (!tries?.told) return;
  const guest = guestOfSid(sid, world);
  let title = `HA no longer tries to move ${vmidAndName(guest)}: it stays on ${node}`;
  if (to) title = `${vmidAndName(guest)} moved to ${to}, after ${formatDuration(at - tries.since)}`;
  else if (service.missed) title = `${vmidAndName(guest)} was removed from HA`;
  context.report({
    ...endFields('ha-move-failing', `ha/${sid}/move`, at, tries.since),
    severity: 'warning',
    // Only a move proves that the guest can be moved.
    ...endsAs(to !== undefined),
    guest,
    node,
    from: node,
    to,
    ...worded(title),
  });
}
