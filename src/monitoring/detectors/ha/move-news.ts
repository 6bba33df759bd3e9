import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import { vmidAndName } from '../../../core/text/parts.ts';
import { reportFailover, takeMissingDisksToReport } from './failover.ts';
import { guestOfSid, type HaContext, type HaMove } from './memory.ts';
import { describeWhereDisksAre } from './missing-disks.ts';
import { startErrorLines } from './start-error.ts';

const LOSSLESS_MOVE = 'clean shutdown and final replication run (container) / live migration (VM)';
const UNEXPLAINED_MOVE = 'The move was not seen, and no task explains it. If it was a failover, changes may be lost.';

/** Moves for a maintenance are reported with their node, and an undecided one when its kind is known. */
export function reportHaMove(context: HaContext, sid: string, move: HaMove): void {
  if (move.kind === 'failover') reportFailover(context, sid, move);
  else if (move.kind === 'relocated') reportMoveAfterFailedStart(context, sid, move);
  else if (move.kind === 'planned' || move.kind === 'failback') reportOrderlyMove(context, sid, move);
}

function commonFields({ world }: HaContext, sid: string, { from, to, startedAt, at, movedAt }: HaMove) {
  return { guest: guestOfSid(sid, world), from, to, startedAt, at: at ?? movedAt };
}

/** A planned migration is no failure, so it is only noted. */
function reportOrderlyMove(context: HaContext, sid: string, move: HaMove): void {
  const { from, to, endedAt, by } = move;
  const common = commonFields(context, sid, move);
  const isFailback = move.kind === 'failback';
  const verb = isFailback ? 'moved back' : 'moved';
  let title = `${vmidAndName(common.guest)} ${verb} from ${from} to ${to}`;
  if (by) title += ` by ${by}`;
  const request = context.memory.services[sid]?.request;
  if (request === 'stopped' || request === 'disabled') title += ', stopped as before';
  else if (endedAt !== undefined) title += move.live ? ', live' : ', runs again';
  context.report({
    kind: isFailback ? 'ha-failback' : 'planned-migration',
    severity: 'info',
    incident: isFailback ? ALERT_KEYS.node.of({ node: to }) : `ha/${sid}`,
    phase: 'note',
    ...common,
    endedAt,
    dataLoss: move.isUnexplained
      ? { basis: 'no task explains the move', seconds: null }
      : { basis: LOSSLESS_MOVE, seconds: [0, 0] },
    ...worded(title, move.isUnexplained ? [UNEXPLAINED_MOVE] : []),
    facts: { by: by || undefined },
  });
}

function reportMoveAfterFailedStart(context: HaContext, sid: string, move: HaMove): void {
  const { from, to, endedAt, by } = move;
  const common = commonFields(context, sid, move);
  const progress = endedAt === undefined ? 'HA tries' : 'now runs on';
  const title = `Start FAILED: ${vmidAndName(common.guest)} on ${from}, ${progress} ${to}`;
  const missing = takeMissingDisksToReport(context, sid);
  const error = context.memory.services[sid]?.failedStart?.error;
  const lines = startErrorLines(common.guest, error);
  if (missing) lines.push(describeWhereDisksAre(common.guest, missing));
  context.report({
    kind: 'service-relocated-after-start-failure',
    severity: 'warning',
    incident: `ha/${sid}`,
    phase: endedAt === undefined ? 'opens' : 'goes-on',
    ...common,
    ...worded(title, lines),
    facts: { by: by || undefined, runningAgain: endedAt, error },
  });
}
