import type { types } from '@slack/bolt';
import { type Card, type CardButton, type Tone, withPictureAsText } from '../../src/core/chat/card.ts';
import type { Picture } from '../../src/core/chat/picture.ts';
import { tableLines } from '../../src/core/text/table.ts';
import { moreItemsNote, truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { cardBodyBlocks, visibleWords } from './card-body.ts';
import {
  ALT_MAX,
  BUTTON_TEXT_MAX,
  BUTTONS_MAX,
  DETAILS_MAX,
  FALLBACK_MAX,
  FOOTER_MAX,
  HEADER_MAX,
  LINE_MAX,
  MESSAGE_BUDGET,
  VIEW_BLOCKS_MAX,
} from './limits.ts';
import { textElements } from './rich-text.ts';
import { escapeEntitiesWithin, fitLines, fitPlainText, progressBar } from './text.ts';

/**
 * Renders cards as Block Kit. Card text stands only in plain_text and in rich_text text elements, neither of which Slack
 * parses: in mrkdwn a backtick ends the code span and lets `<url|label>` become a link inside an approval card.
 * The fallback text is mrkdwn by nature and is escaped.
 */

type Block = types.KnownBlock;

export interface SlackMessageBody {
  /** Notifications and screen readers use this text. */
  readonly text: string;
  readonly blocks: Block[];
}

/** Action ids of card buttons are these plus a number; the value is the reference. */
export const BUTTON_ID_PREFIX = 'card-button-';

const TONE_MARKS: Record<Tone, string> = { plain: '', good: '✅ ', warning: '⚠️ ', bad: '🔴 ', busy: '⏳ ' };

/** `file` is the id of the card's picture at Slack. Without it, the card shows the description of the picture. */
export function renderCard(card: Card, file?: string): SlackMessageBody {
  const shown = file === undefined ? withPictureAsText(card) : card;
  return { text: fallbackText(shown), blocks: cardBlocks(shown, '', file) };
}

/** Renders the home tab of one person, with each card below the other. */
export function homeBlocks(cards: readonly Card[]): Block[] {
  const blocks: Block[] = [];
  for (const [index, card] of cards.entries()) {
    const next = cardBlocks(withPictureAsText(card), `${index}-`);
    if (blocks.length + next.length + 2 > VIEW_BLOCKS_MAX) {
      blocks.push(smallPrint(`… ${cards.length - index} more cards`));
      break;
    }
    if (index > 0) blocks.push({ type: 'divider' });
    blocks.push(...next);
  }
  if (blocks.length === 0) blocks.push(smallPrint('Nothing here yet.'));
  return blocks;
}

/** `prefix` keeps the ids of buttons apart where several cards share a view. */
function cardBlocks(card: Card, prefix: string, file?: string): Block[] {
  const title = heading(card);
  const buttons = (card.actions ?? []).slice(0, BUTTONS_MAX);
  const notes = smallPrintTexts(card);
  const mentions = mentionBlocks(card);
  const tip = tipElements(card);
  const reserved =
    title.length + buttons.length * BUTTON_TEXT_MAX + notes.join('').length + (card.tip ? FOOTER_MAX : 0);

  const blocks: Block[] = [{ type: 'header', text: { type: 'plain_text', text: title, emoji: false } }];
  blocks.push(...cardBodyBlocks(card, MESSAGE_BUDGET - reserved));
  if (card.picture && file !== undefined) blocks.push(imageBlock(card.picture, file));
  if (card.call) blocks.push(...mentions);
  const elements = buttons.map((button, index) => buttonElement(button, `${BUTTON_ID_PREFIX}${prefix}${index}`));
  if (elements.length > 0) blocks.push({ type: 'actions', elements });
  blocks.push(...notes.map(smallPrint));
  // Small print has code only as mrkdwn, so the tip is ordinary text.
  if (tip.length > 0) blocks.push({ type: 'rich_text', elements: [{ type: 'rich_text_section', elements: tip }] });
  return card.call ? blocks : [...blocks, ...mentions];
}

function mentionBlocks({ call, mentions = [] }: Card): Block[] {
  const elements = mentions.flatMap(mentionOf).flatMap(({ element }): types.RichTextElement[] => [element, BLANK]);
  if (call?.until)
    elements.push(...textElements([elements[0] ? 'can approve until ' : 'Open until ', call.until, '.']));
  return elements.length > 0 ? [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] }] : [];
}

function tipElements({ tip = '' }: Card): types.RichTextElement[] {
  const words = visibleWords(tip);
  return textElements(words.length > FOOTER_MAX ? truncate(words, FOOTER_MAX) : tip);
}

function smallPrintTexts({ actions = [], details = [], footer = '' }: Card): string[] {
  const texts: string[] = [];
  if (actions.length > BUTTONS_MAX) texts.push(moreItemsNote(actions.length - BUTTONS_MAX, 'button'));
  texts.push(fitLines(details.map(visibleWords), DETAILS_MAX, LINE_MAX, 'line').join('\n'));
  texts.push(fitPlainText(footer, FOOTER_MAX, ''));
  return texts.filter(Boolean);
}

const imageBlock = ({ alt }: Picture, id: string): types.ImageBlock => ({
  type: 'image',
  slack_file: { id },
  alt_text: fitPlainText(alt, ALT_MAX, 'Picture'),
});

const BLANK = { type: 'text', text: ' ' } as const;

/** Only ids from the config become mentions; no text of a card ever does. */
function mentionOf(id: string): { readonly element: types.RichTextElement; readonly markup: string }[] {
  if (/^[UW][A-Z0-9]+$/.test(id)) return [{ element: { type: 'user', user_id: id }, markup: `<@${id}>` }];
  if (/^S[A-Z0-9]+$/.test(id))
    return [{ element: { type: 'usergroup', usergroup_id: id }, markup: `<!subteam^${id}>` }];
  if (id === 'here') return [{ element: { type: 'broadcast', range: 'here' }, markup: '<!here>' }];
  return [];
}

/** A notification or a screen reader gets this many rows of a table. */
const FALLBACK_ROWS = 10;
const FALLBACK_MENTIONS = 50;

const heading = (card: Card): string => TONE_MARKS[card.tone] + fitPlainText(card.title, HEADER_MAX - 4, 'No title');

const smallPrint = (text: string): types.ContextBlock => ({
  type: 'context',
  elements: [{ type: 'plain_text', text, emoji: false }],
});

function buttonElement(action: CardButton, id: string): types.Button {
  const text = { type: 'plain_text', text: fitPlainText(action.label, BUTTON_TEXT_MAX, 'Go'), emoji: false } as const;
  const element: types.Button = { type: 'button', action_id: id, text, value: action.ref };
  if (action.style) element.style = action.style;
  return element;
}

/** Notifications and screen readers get this text. It has all but code and buttons. */
function fallbackText(card: Card): string {
  const { details = [], lines = [], facts = [], progress, footer, table } = card;
  const parts = [heading(card)];
  if (progress) parts.push(`${progressBar(progress.done, progress.total)} ${visibleLine(progress.says)}`);
  for (const line of lines) parts.push(truncate(visibleWords(line), LINE_MAX));
  for (const { label, value } of facts) parts.push(truncate(`${visibleLine(label)}: ${visibleWords(value)}`, LINE_MAX));
  if (table) parts.push(...tableLines(table, FALLBACK_ROWS));
  for (const line of details) parts.push(truncate(visibleWords(line), LINE_MAX));
  if (footer) parts.push(truncate(visibleLine(footer), FOOTER_MAX));
  if (card.tip) parts.push(truncate(visibleWords(card.tip), FOOTER_MAX));
  // Slack does not promise that a mention in rich text alone notifies. At the end, they take no room in a notification.
  const mentions = (card.mentions ?? []).slice(0, FALLBACK_MENTIONS).flatMap(mentionOf);
  const end = mentions.length > 0 ? `\n${mentions.map(({ markup }) => markup).join(' ')}` : '';
  return escapeEntitiesWithin(parts.filter((part) => part.trim() !== '').join('\n'), FALLBACK_MAX - end.length) + end;
}
