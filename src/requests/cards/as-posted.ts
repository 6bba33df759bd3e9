import type { Card, CardDecision } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { redactHiddenGuestsInJson, visibilityOfRequester } from '../../core/people/guest-visibility.ts';
import { type RequestRecord, RUNNING_STATES } from '../../core/plans/request.ts';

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

/** Any reply may be the first one, which starts the thread. The title of the plan stays true whatever becomes of it. */
export const asReply = (card: Card, request: RequestRecord): Card => ({
  ...card,
  threadName: withoutHiddenGuests({ title: request.plan.title, tone: 'plain' }, request).title,
});
