import type { Card, CardDecision, CardText, CardTextPart } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { ALL_CLUSTERS } from '../../core/commands/command.ts';
import { redactHiddenGuestsInJson, visibilityOfRequester } from '../../core/people/guest-visibility.ts';
import { type RequestRecord, RUNNING_STATES } from '../../core/plans/request.ts';
import { cardTextParts, commandText } from '../../core/text/card-text.ts';

export function decisionOf(
  { actor, cluster, id, state, votes }: RequestRecord,
  card: Card,
  place: ChatPlace,
): CardDecision {
  const common = { id, cluster, account: actor.platform === place.platform ? actor.id : undefined };
  if (state === 'waiting') return { ...common, stage: state, count: votes.length };
  if (RUNNING_STATES.includes(state)) return { ...common, stage: 'running', count: card.progress?.done };
  return { ...common, stage: state === 'approved' ? state : 'ended' };
}

/** A drain moves guests that the requester may not see. People who may see them find them in `approval show` and `run show`. */
export function withoutHiddenGuests(card: Card, { plan }: RequestRecord): Card {
  const { actions: _buttons, ...words } = card;
  return { ...card, ...redactHiddenGuestsInJson(words, visibilityOfRequester(plan)) };
}

/** A result may print a command for another cluster. A channel that may not learn its name gets a gap to fill in. */
export function withoutUnknownClusters<C extends Card>(card: C, mayName: (cluster: string) => boolean): C {
  const inPart = (part: CardTextPart): readonly CardTextPart[] => {
    if (typeof part === 'string' || !('command' in part) || !('options' in part)) return [part];
    const { cluster } = part.options;
    if (cluster === undefined || cluster === ALL_CLUSTERS || mayName(cluster)) return [part];
    return cardTextParts(commandText(part.command, { ...part.options, cluster: '…' }));
  };
  const inLine = (line: CardText) => (typeof line === 'string' ? line : line.flatMap(inPart));
  const { lines, details } = card;
  return { ...card, ...(lines && { lines: lines.map(inLine) }), ...(details && { details: details.map(inLine) }) };
}

/** Any reply may be the first one, which starts the thread. The title of the plan stays true whatever becomes of it. */
export const asReply = (card: Card, request: RequestRecord): Card => ({
  ...card,
  threadName: withoutHiddenGuests({ title: request.plan.title, tone: 'plain' }, request).title,
});
