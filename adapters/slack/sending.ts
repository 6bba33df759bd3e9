import type { Card } from '../../src/core/card.ts';
import { wordsOf } from '../../src/core/text/said.ts';
import { cut, visible } from '../../src/core/text/untrusted.ts';
import { refusalOf } from './api.ts';
import { type Log, reasonOf } from './log.ts';
import type { SlackPictures } from './pictures.ts';
import { refusal } from './refusals.ts';
import { type Rendered, renderCard } from './render.ts';

export interface Sent<T> {
  readonly answer: T;
  /** What is missing from the card as it was sent, and why. */
  readonly note?: string;
}

/** A plain section holds this many characters. */
const SECTION_MAX = 3_000;
const BLOCKS_REFUSED = 'Buttons and tables are missing: Slack refused them.';

const HERE_REFUSED = '@here is missing: the workspace does not let the app use it there';

/**
 * Sends a card as it is, or as much of it as Slack takes: an alert that mentions nobody, or without its buttons, is
 * better than none. Many workspaces let only some people write `@here`, and refuse the whole message of others
 * (`restricted_action`).
 */
export async function sendCard<T>(
  card: Card,
  send: (message: Rendered) => Promise<T>,
  log: Log,
  pictures?: SlackPictures,
): Promise<Sent<T>> {
  const file = card.picture && pictures?.fileOf(card.picture);
  if (card.picture && file !== undefined)
    try {
      return { answer: await send(renderCard(card, file)) };
    } catch (error) {
      if (!refusal(refusalOf(error))?.form) throw error;
      pictures?.markRefused(card.picture);
    }
  const mentionsHere = card.mentions?.includes('here');
  try {
    return { answer: await send(renderCard(card)) };
  } catch (error) {
    const code = refusalOf(error);
    if (refusal(code)?.form) {
      const withTextTable = card.table && (await sendWithTextTable(card, send, log));
      if (withTextTable) return withTextTable;
      log({
        level: 'error',
        says: 'Slack refused the form of a message; its text is sent alone',
        reason: reasonOf(error),
      });
      return { answer: await send(renderTextOnly(card)), note: 'buttons and tables are missing: Slack refused them' };
    }
    if (code !== 'restricted_action' || !mentionsHere) throw error;
    const otherMentions = card.mentions?.filter((id) => id !== 'here') ?? [];
    const lines = [...(card.lines ?? []), `${HERE_REFUSED}.`];
    return { answer: await send(renderCard({ ...card, lines, mentions: otherMentions })), note: HERE_REFUSED };
  }
}

/** Not every Slack takes its own tables: the same card with the table as text keeps its buttons. */
async function sendWithTextTable<T>(
  card: Card,
  send: (message: Rendered) => Promise<T>,
  log: Log,
): Promise<Sent<T> | undefined> {
  try {
    const answer = await send(renderCard(card, undefined, 'text'));
    log({ level: 'warn', says: 'Slack refused a table, and took it as text' });
    return { answer };
  } catch (error) {
    if (refusal(refusalOf(error))?.form) return undefined;
    throw error;
  }
}

function renderTextOnly(card: Card): Rendered {
  const { title, tone, lines = [] } = card;
  const shown = cut([title, ...lines.slice(0, 10)].map((line) => visible(wordsOf(line))).join('\n'), SECTION_MAX - 100);
  const text = `${shown}\n${BLOCKS_REFUSED}`;
  const { text: notification } = renderCard({ title, tone });
  return { text: notification, blocks: [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }] };
}
