import type { Card } from '../../src/core/chat/card.ts';
import { Failed, isLastingRefusal } from '../../src/core/failure.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { linesAtMost } from '../../src/core/text/format.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { slackErrorCode } from './api.ts';
import { slackRefusal } from './error-codes.ts';
import { FOOTER_MAX } from './limits.ts';
import { redactedReason, type SlackLog } from './log.ts';
import type { SlackPictures } from './pictures.ts';
import { renderCard, type SlackMessageBody } from './render.ts';
import { fitCode, fitPlainText } from './text.ts';

export interface SentCard<T> {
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
  send: (message: SlackMessageBody) => Promise<T>,
  log: SlackLog,
  pictures?: SlackPictures,
): Promise<SentCard<T>> {
  const file = card.picture && pictures?.fileOf(card.picture);
  if (card.picture && file !== undefined)
    try {
      return { answer: await send(renderCard(card, file)) };
    } catch (error) {
      if (!(error instanceof Failed && isLastingRefusal(error.failure))) throw error;
      pictures?.markRefused(card.picture);
    }
  const mentionsHere = card.mentions?.includes('here');
  try {
    return { answer: await send(renderCard(card)) };
  } catch (error) {
    const code = slackErrorCode(error);
    if (slackRefusal(code)?.isAboutBlocks) {
      log({
        level: 'error',
        says: 'Slack refused the form of a message; its text is sent alone',
        reason: redactedReason(error),
      });
      return { answer: await send(renderTextOnly(card)), note: 'buttons and tables are missing: Slack refused them' };
    }
    if (code !== 'restricted_action' || !mentionsHere) throw error;
    const otherMentions = card.mentions?.filter((id) => id !== 'here') ?? [];
    const lines = [...(card.lines ?? []), `${HERE_REFUSED}.`];
    return { answer: await send(renderCard({ ...card, lines, mentions: otherMentions })), note: HERE_REFUSED };
  }
}

function renderTextOnly(card: Card): SlackMessageBody {
  const { title, tone, lines = [], code = [], footer = '', tip = '' } = card;
  const shown = truncate(
    [title, ...linesAtMost(lines, 10), tip]
      .filter((line) => line !== '')
      .map((line) => visibleLine(cardTextAsString(line)))
      .join('\n'),
    SECTION_MAX,
  );
  // Without buttons, people need the commands to type, and the id in the footer.
  const texts = [shown, fitCode(code.join('\n'), SECTION_MAX), BLOCKS_REFUSED, fitPlainText(footer, FOOTER_MAX, '')];
  // This is the last try, which a forbidden @here must not spoil.
  const { text: notification } = renderCard({ title, tone, mentions: card.mentions?.filter((id) => id !== 'here') });
  return {
    text: notification,
    blocks: texts
      .filter((text) => text.trim() !== '')
      .map((text) => ({ type: 'section', text: { type: 'plain_text', text, emoji: false } })),
  };
}
