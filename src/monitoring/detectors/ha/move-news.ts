import { guestName } from '../guest-names.ts';
import type { NewsFacts } from '../step.ts';
import { whereDisksAre } from './copies.ts';
import { disksToSay, sayFailover } from './failover.ts';
import { guestOf, type Move, type Saying } from './memory.ts';

/** Reports that HA has moved a guest to another node. */

const LOSSLESS_MOVE = 'clean shutdown and final replication run (container) / live migration (VM)';

/** Moves for a maintenance are reported with their node, and an undecided one when its kind is known. */
export function reportHaMove(context: Saying, sid: string, move: Move): void {
  if (move.kind === 'failover') sayFailover(context, sid, move);
  else if (move.kind === 'relocated') reportMoveAfterFailedStart(context, sid, move);
  else if (move.kind === 'planned' || move.kind === 'failback') reportOrderlyMove(context, sid, move);
}

function commonFields({ world }: Saying, sid: string, { from, to, startedAt, at, movedAt }: Move) {
  return { guest: guestOf(sid, world), from, to, startedAt, at: at ?? movedAt };
}

function reportOrderlyMove(context: Saying, sid: string, move: Move): void {
  const { from, to, endedAt, by } = move;
  const common = commonFields(context, sid, move);
  const isFailback = move.kind === 'failback';
  const verb = isFailback ? 'moved back' : 'moved';
  let text = `${guestName(common.guest)} ${verb} from ${from} to ${to}`;
  const facts: NewsFacts = {};
  if (by) {
    text += ` by ${by}`;
    facts.by = by;
  }
  const request = context.memory.services[sid]?.request;
  if (request === 'stopped' || request === 'disabled') text += ', stopped as before';
  else if (endedAt !== undefined) text += move.live ? ', live' : ', runs again';
  context.say({
    kind: isFailback ? 'ha-failback' : 'planned-migration',
    severity: 'info',
    incident: isFailback ? `node/${to}` : `ha/${sid}`,
    phase: 'note',
    ...common,
    endedAt,
    dataLoss: { basis: LOSSLESS_MOVE, seconds: [0, 0] },
    text,
    facts,
  });
}

function reportMoveAfterFailedStart(context: Saying, sid: string, move: Move): void {
  const { from, to, endedAt, by } = move;
  const common = commonFields(context, sid, move);
  const progress = endedAt === undefined ? 'HA tries' : 'now runs on';
  const lines = [`Start FAILED: ${guestName(common.guest)} on ${from}, ${progress} ${to}`];
  const missing = disksToSay(context, sid);
  if (missing) lines.push(whereDisksAre(common.guest, missing));
  const facts: NewsFacts = {};
  if (by) facts.by = by;
  if (endedAt !== undefined) facts.runningAgain = endedAt;
  context.say({
    kind: 'service-relocated-after-start-failure',
    severity: 'warning',
    incident: `ha/${sid}`,
    phase: endedAt === undefined ? 'opens' : 'goes-on',
    ...common,
    text: lines.join('\n'),
    facts,
  });
}
