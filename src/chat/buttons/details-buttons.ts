import type { Card, CardButton } from '../../core/chat/card.ts';
import type { ButtonPress } from '../../core/chat/chat.ts';
import { describeRequestState } from '../../core/plans/request.ts';
import type { ButtonParts } from '../dependencies.ts';
import { gatherClickFacts } from './click-facts.ts';

/** Details open for one person, so they offer the emergency override only to somebody who may use it now. */
export async function withPermittedButtons(details: Card, press: ButtonPress, parts: ButtonParts): Promise<Card> {
  if (!details.actions?.length) return details;
  const clicker = await parts.people.identify(press.actor);
  const actions: CardButton[] = [];
  for (const button of details.actions) {
    // The command behind an offer is judged when it is pressed, as on the card itself.
    if (await parts.store.offer(button.ref)) actions.push(button);
    const facts = await gatherClickFacts({ ...press, ref: button.ref }, clicker, parts);
    if (!facts) continue;
    const { changesHiddenGuests, doubt, request, verdict } = facts;
    if (request.state !== 'waiting') {
      const note = `These details are outdated: the request is ${describeRequestState(request)}.`;
      return { ...details, lines: [note, ...(details.lines ?? [])], actions: [] };
    }
    // While their roles are unknown, the answer to the button explains that.
    if (doubt || (verdict.answer === 'allowed' && !changesHiddenGuests)) actions.push(button);
  }
  return { ...details, actions };
}
