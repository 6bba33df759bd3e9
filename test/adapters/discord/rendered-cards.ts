import { expect } from 'vitest';
import { renderEmbedMessage, renderTextMessage } from '../../../adapters/discord/render.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { foreign } from '../../support/fakes/sample-cards.ts';
import { mentionsOpen, messageProblems } from '../../support/oracles/discord-message.ts';
import { liveMarkup, visibleText } from '../../support/platforms/discord-text.ts';

/** What nobody can see; U+2060 is our own way to take mentions and fences apart. */
const HIDDEN =
  /[\u0000-\u0009\u000B-\u001F\u007F-\u009F\u200B\u200C\u200E\u200F\u202A-\u202E\u2061-\u2069\uD800-\uDFFF]/u;

const messageOf = ({ content = '', embeds, components }: ReturnType<typeof renderEmbedMessage>) =>
  ({ content, embeds, components, flags: 0 }) as unknown as Parameters<typeof messageProblems>[0];
export const shownOf = (card: Card, mark?: string) => messageOf({ ...renderEmbedMessage(card, mark), content: '' });
export const seen = (card: Card) => visibleText(shownOf(card));

/** Everything Discord would refuse, and everything it would let pass although it harms people. */
export function expectSound(card: Card): void {
  for (const { picture: _, ...sent } of [
    renderEmbedMessage(card, '0123456789ab'),
    renderTextMessage(card, '0123456789ab'),
  ]) {
    const message = messageOf(sent);
    expect(messageProblems(message)).toEqual([]);
    expect(mentionsOpen(sent.allowed_mentions)).toBeUndefined();
    expect(foreign(liveMarkup(message))).toEqual({ mentions: [], links: [] });
    expect(visibleText(message)).not.toMatch(HIDDEN);
    expect(fencesClosed(sent.embeds[0]?.description ?? sent.content ?? '')).toBe(true);
  }
}

/** Every fence that opens is closed, so that nothing after it is swallowed or let out. */
const fencesClosed = (text: string): boolean => (text.match(/```/g) ?? []).length % 2 === 0;
