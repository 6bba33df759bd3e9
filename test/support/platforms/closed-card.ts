import { renderCard } from '../../../adapters/slack/render.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { withTableDetails } from '../../../src/core/text/table.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';
import { visibleText } from './slack-text.ts';

/**
 * A card as it stands in Slack before anybody presses Details, for golden files:
 * `await expect(closedCard(card)).toMatchFileSnapshot('golden/name.txt')`. `[*…]` is a green button, and `[!…]` a red one.
 * Small print and the ids of alerts and requests are left out, since they differ from run to run.
 */

type Json = Record<string, unknown>;
type Button = { readonly style?: string; readonly text: { readonly text: string } };

const MARKS: Readonly<Record<string, string>> = { primary: '*', danger: '!' };

/** It takes a card as its author wrote it, or a message of the stand-in for Slack (`slack.shows`). */
export function closedCard(from: CardWithOffers | { readonly blocks: readonly Json[] }): string {
  const blocks = ('blocks' in from ? from.blocks : blocksOf(from)).filter(({ type }) => type !== 'context');
  const drawn = blocks.map((block) =>
    block.type === 'actions'
      ? (block.elements as Button[]).map(({ style = '', text }) => `[${MARKS[style] ?? ''}${text.text}]`).join(' ')
      : visibleText({ text: '', blocks: [block] }),
  );
  return `${drawn.join('\n').replace(/\b(alert) [a-z0-9]{5}\b(?=[.,:]|$)|\b(request) [a-z0-9]{8}\b(?=[.,:]|$)/gm, '$1$2 ID')}\n`;
}

function blocksOf({ offers = [], actions = [], ...written }: CardWithOffers): Json[] {
  const buttons = [...actions, ...offers.map((offer) => ({ ...offer, ref: offer.label }))];
  const card = withTableDetails(cardWithPrefix({ ...written, actions: buttons }, '/pve '));
  const shown = (card.actions ?? []).filter(({ isInDetails }) => !isInDetails);
  if (card.details?.length || shown.length < buttons.length) shown.push({ ref: 'details', label: 'Details' });
  return renderCard({ ...card, details: [], actions: shown }).blocks as unknown as Json[];
}
