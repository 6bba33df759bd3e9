import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardFact, CardText } from '../../src/core/chat/card.ts';
import { optionsWithNotesAs } from '../../src/core/plans/private-options.ts';
import {
  CLOSED_AS_UNKNOWN,
  isClosedAsUnknown,
  noteWithWarnings,
  REQUEST_STATE_LABELS,
  type RequestRecord,
  type RequestStanding,
  type RequestState,
  type RunRecord,
  requesterReason,
  type StepRecord,
} from '../../src/core/plans/request.ts';
import { formatSetTime } from '../../src/core/plans/set-time.ts';
import { maskOptions } from '../../src/core/store/audited-options.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { formatAge, formatIsoDateTime } from '../../src/core/text/format.ts';
import { formatCommandLine } from '../../src/core/text/format-command-line.ts';
import { quoted, verbatim } from '../../src/core/text/parts.ts';

const REQUEST_STATES: Readonly<Record<RequestState, string>> = {
  ...REQUEST_STATE_LABELS,
  'in-doubt': 'result unknown',
  superseded: 'replaced by a newer plan',
};

export function requestStateText(request: RequestStanding): string {
  return isClosedAsUnknown(request) ? CLOSED_AS_UNKNOWN : REQUEST_STATES[request.state];
}

/** Lists who voted how. Votes on an older plan do not count, and their lines say so. */
export function voteLines(request: RequestRecord, zone: string): readonly CardText[] {
  const verbs = {
    approve: 'approved',
    deny: 'denied',
    confirm: 'confirmed',
    proof: 'proved the account',
    'break-glass': 'used the emergency override',
  } as const;
  return request.votes.map((vote) => {
    const outdated = vote.fingerprint === request.fingerprint ? '' : ' (an older plan: does not count)';
    const reason = vote.reason ? cardText`: ${verbatim(vote.reason)}` : '';
    return cardText`${formatIsoDateTime(vote.at, zone)} ${vote.person} ${verbs[vote.kind]}${outdated}${reason}`;
  });
}

export function requestFacts(request: RequestRecord, zone: string, now: number): readonly CardFact[] {
  let state = requestStateText(request);
  if (request.note) state += `: ${asOneLine(request.note)}`;
  const facts: CardFact[] = [
    { label: 'State', value: [quoted(state)] },
    {
      label: 'Asked by',
      value: `${request.requester} on ${request.actor.platform}, ${formatIsoDateTime(request.createdAt, zone)}`,
    },
  ];
  if (request.plan.at) facts.push({ label: 'Set for', value: formatSetTime(request.plan.at) });
  const reason = requesterReason(request);
  if (reason !== '') facts.push({ label: 'Reason', value: [verbatim(asOneLine(reason))] });
  const options = maskOptions(optionsWithNotesAs(request, '…'), ['notes']);
  facts.push(
    { label: 'Risk', value: [request.risk, ...request.plan.risks.map((danger) => danger.code)].join(', ') },
    { label: 'Typed', value: [verbatim(formatCommandLine(request.command, options))] },
  );
  const secondsLeft = toSeconds(request.expiresAt - now);
  if (request.state === 'waiting' && secondsLeft > 0)
    facts.push({ label: 'Expires', value: `in ${formatAge(secondsLeft)}` });
  if (request.endedAt !== undefined) facts.push({ label: 'Ended', value: formatIsoDateTime(request.endedAt, zone) });
  return facts;
}

/** A card's cells and facts are of one line each. */
export const asOneLine = (text: string): string => text.trim().replaceAll(/\s*\n\s*/g, '; ');

const STEP_STATES: Readonly<Record<StepRecord['state'], string>> = {
  pending: 'not started',
  intent: 'running',
  done: 'done',
  failed: 'failed',
  'in-doubt': 'result unknown',
  undone: 'undone',
  'undo-failed': 'not undone',
};

export function stepRows(run: RunRecord): readonly (readonly string[])[] {
  return run.steps.map((step) => [
    step.says,
    STEP_STATES[step.state],
    timeTaken(step),
    asOneLine(noteWithWarnings(step)),
  ]);
}

function timeTaken({ startedAt, endedAt }: StepRecord): string {
  if (startedAt === undefined || endedAt === undefined) return '';
  return formatAge(toSeconds(endedAt - startedAt));
}
