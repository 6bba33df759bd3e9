import { type Card, withoutPlanFile } from '../../core/chat/card.ts';
import type { ButtonPress, ChatPlace } from '../../core/chat/chat.ts';
import type { RequestHistory } from '../../core/commands/command.ts';
import { OPEN_REQUEST_STATES, type RequestRecord } from '../../core/plans/request.ts';
import { type Clicker, gatherClickFacts } from '../buttons/click-facts.ts';
import { objectionsToClick } from '../buttons/objections.ts';
import type { ChatParts } from '../dependencies.ts';

/** The home tab shows this many requests as whole cards. The others appear in the list below them. */
const MAX_CARDS = 5;
const MAX_TRIED = 50;

export interface HomeTabRequests {
  readonly cards: readonly Card[];
  /** How many requests are open and have no card here. */
  readonly others: number;
}

/** The requests that wait for this person, each with the buttons that would count if they pressed them now. */
export async function homeTabRequests(
  actor: ButtonPress['actor'],
  clicker: Clicker,
  place: ChatPlace,
  records: RequestHistory,
  parts: ChatParts,
): Promise<HomeTabRequests> {
  const open = await records.requests({ states: OPEN_REQUEST_STATES });
  const cards: Card[] = [];
  for (const request of open.filter(({ state }) => state === 'waiting').slice(0, MAX_TRIED)) {
    if (cards.length === MAX_CARDS) break;
    const card = await cardWithUsableButtons(request, { actor, place }, clicker, parts);
    if (card) cards.push(card);
  }
  return { cards, others: open.length - cards.length };
}

/** Resolves undefined if none of the request's buttons would count for this person. */
async function cardWithUsableButtons(
  request: RequestRecord,
  reader: Pick<ButtonPress, 'actor' | 'place'>,
  clicker: Clicker,
  parts: ChatParts,
): Promise<Card | undefined> {
  const card = withoutPlanFile(await parts.messages.cardFor(request, reader.place));
  const wouldCount = await Promise.all(
    (card.actions ?? []).map(async ({ ref }) => {
      const facts = await gatherClickFacts({ ...reader, ref }, clicker, parts);
      return facts !== undefined && objectionsToClick(facts, parts.people).length === 0;
    }),
  );
  const actions = card.actions?.filter((_, index) => wouldCount[index]);
  if (!actions?.length) return undefined;
  return {
    ...card,
    lines: [...(card.lines ?? []), [{ says: `Request ${request.id}`, to: { request: request.id } }]],
    actions,
  };
}
