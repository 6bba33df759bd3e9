import type { People } from '../access/people.ts';
import type { Card } from '../core/chat/card.ts';
import type { ShownCard } from '../core/chat/chat.ts';
import { readDecisionFooter } from '../messages/decision-footer.ts';
import { requestCardKey } from '../messages/keys.ts';
import type { ClosingParts } from './close-request.ts';
import { type CardReadingParts, stageOf, subjectOf } from './shown-cards.ts';

export type ForgottenCardParts = CardReadingParts & ClosingParts & { readonly people: Pick<People, 'nameOf'> };

/** Closes a card that the store lacks, if it shows a request as open that has ended or is forgotten too. */
export async function closeForgottenCard(shown: ShownCard, id: string, parts: ForgottenCardParts): Promise<void> {
  const { clock, config, messages, outbox, people, store } = parts;
  const request = await store.request(id);
  if ((stageOf(shown) ?? 'ended') === 'ended' || (request && request.endedAt === undefined)) return;
  const { message, ...place } = shown.posted;
  const card = request ? await messages.cardFor(request, place) : forgottenRequestCard(shown, id);
  const keyOf = (part: string) => `${requestCardKey(id)}/forgotten/${part}`;
  // The outbox edits only a message that it has noted as posted with other content.
  await store.queueMessage({ key: keyOf(message), place, card: { ...card, lines: [] }, at: clock.now() });
  await store.markDelivered(keyOf(message), shown.posted, 1);
  await outbox.show(keyOf(message), place, card);
  if (request) return;

  const asker = readDecisionFooter(shown.footer)?.asker;
  const [, named] = Object.entries(config.people).find(([person]) => people.nameOf(person) === asker) ?? [];
  const account = shown.decision ? shown.decision.account : named?.[place.platform];
  await outbox.show(keyOf(place.channel), place, { ...card, mentions: account ? [account] : [] });
}

function forgottenRequestCard(shown: ShownCard, id: string): Card {
  const wasRunning = stageOf(shown) === 'running';
  return {
    title: `Closed, ${wasRunning ? 'result unknown' : 'will NOT start'}: ${shown.title.replace(/^.*?: /, '')}`,
    tone: 'warning',
    lines: [
      'Bascule started from an older copy of its store, which lacks this request.',
      wasRunning ? 'It may be half done, and is not continued.' : 'It had not started when its card was last updated.',
      'Next: check whether it has run, and ask again if it is still needed.',
    ],
    footer: shown.footer || id,
    decision: { id, cluster: subjectOf(shown)?.cluster, stage: 'ended' },
  };
}
