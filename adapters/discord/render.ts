import { type APIEmbed, type APIMessage, ButtonStyle, ComponentType, type MessageFlags } from 'discord.js';
import {
  type Card,
  type CardButton,
  type CardDecision,
  type CardFact,
  type CardFile,
  type CardProgress,
  pointToWholePlan,
  type Tone,
} from '../../src/core/chat/card.ts';
import type { Picture } from '../../src/core/chat/picture.ts';
import { fail } from '../../src/core/failure.ts';
import { cardTextAsString, worstDangerOn } from '../../src/core/text/card-text.ts';
import { moreItemsNote, truncate } from '../../src/core/text/untrusted.ts';
import {
  BUTTON_LABEL_MAX,
  BUTTONS_PER_ROW,
  CONTENT_MAX,
  CUSTOM_ID_MAX,
  EMBED_DESCRIPTION_MAX,
  EMBED_FOOTER_MAX,
  EMBED_TITLE_MAX,
  FILE_MAX,
  ROWS_MAX,
} from './limits.ts';
import {
  escapeForDiscord,
  escapeForDiscordWithin,
  fencedLines,
  renderLineWithin,
  unformattedText,
} from './markdown.ts';
import {
  CODE_LINE_MAX,
  codeSection,
  type EmbedSection,
  embedSection,
  renderSectionsWithin,
  sectionsFitWithin,
  tableSection,
} from './shorten-card.ts';

/**
 * Cards are rendered as classic embeds with action rows, not Components V2: an embed may hold 6,000 characters instead of 4,000,
 * its footer is plain text, and its colour bar and title stay readable on a phone. Everything between title and
 * footer is one description, so the order of the card is the order people read.
 */

export const COLOURS: Readonly<Record<Tone, number>> = {
  plain: 0x5865f2,
  good: 0x2e8b57,
  warning: 0xe6a700,
  bad: 0xc0392b,
  busy: 0x3498db,
};

const BUTTON_STYLES = {
  primary: ButtonStyle.Primary,
  danger: ButtonStyle.Danger,
  plain: ButtonStyle.Secondary,
} as const;

/** A line, the value of a fact and its label are cut to these lengths before the room of the embed is shared out. */
const LINE_MAX = 1000;
const VALUE_MAX = 1000;
const LABEL_MAX = 100;
const BAR_WIDTH = 12;
/** A longer danger is cut in the text beside the embed, which has little room, and stays whole in the embed. */
const WARNING_MAX = 300;
/** What is shown where a text is empty but Discord wants at least one character. */
export const PLACEHOLDER = '…';

const BUTTON_PREFIX = 'b:';
export const FORM_PREFIX = 'f:';
/** A message has no metadata, so the custom id of its last button ends with the card's decision. */
const DECISION = /\|(\w+)\|(waiting|approved|running|ended)\|(\d*)\|(\d*)\|([^|]*)$/;

/** A message as Discord's API takes it; only `files` and `picture` are ours. */
export interface DiscordMessageBody {
  readonly embeds: APIEmbed[];
  readonly components: Row[];
  /** The mentions stand here with the title, since one within an embed notifies nobody. */
  readonly content?: string;
  /** These replace all attachments of the message. Without the field it keeps those that it has. */
  readonly attachments?: { readonly id: string; readonly filename: string; readonly description?: string }[];
  /** The contents of the attachments are sent beside the JSON. */
  readonly files?: readonly SentFile[];
  /** Drawn and attached just before the message is sent. */
  readonly picture?: Picture;
  readonly allowed_mentions: { readonly parse: never[]; readonly users?: string[]; readonly roles?: string[] };
  readonly flags?: MessageFlags;
  readonly nonce?: string;
  readonly enforce_nonce?: boolean;
}

export type SentFile = Omit<CardFile, 'text'> & { readonly text: string | Uint8Array<ArrayBuffer> };

interface Row {
  readonly type: ComponentType.ActionRow;
  readonly components: Button[];
}

interface Button {
  readonly type: ComponentType.Button;
  readonly style: ButtonStyle.Primary | ButtonStyle.Secondary | ButtonStyle.Danger;
  readonly label: string;
  readonly custom_id: string;
}

/**
 * The message body of a card, for creating and for editing alike. `mark` goes into the footer as `ref …`, so that
 * the message can be found again by what it was posted for.
 */
export function renderEmbedMessage(whole: Card, mark?: string): DiscordMessageBody {
  const card = withPointerIfCut(whole, EMBED_DESCRIPTION_MAX);
  const mentions = renderMentions(card);
  // The embed goes on where the text above it ends, so that the buttons stay on a phone's first screen.
  const isBegun = mentions.content !== undefined;
  const lines = card.lines?.filter((line) => !isBegun || cardTextAsString(line) !== warningOfCall(card));
  const description = renderSectionsWithin(cardSections({ ...card, lines }), EMBED_DESCRIPTION_MAX);
  const footer = renderFooter(card.footer, mark);
  // Discord refuses an embed without any text.
  const hasTitle = !isBegun || !(description || footer);
  const embed: APIEmbed = { ...(hasTitle && { title: renderTitle(card) }), color: COLOURS[card.tone] };
  if (description) embed.description = description;
  if (footer) embed.footer = { text: footer };
  return {
    embeds: [embed],
    components: renderButtonRows(limitButtons(card).shown, card.decision),
    ...mentions,
    ...renderAttachments(card),
    picture: card.picture,
  };
}

/**
 * The same card without an embed, for channels where the bot lacks Embed Links: Discord then leaves embeds out, often
 * without a word. It is shorter, and has no colour.
 */
export function renderTextMessage(card: Card, mark?: string): DiscordMessageBody {
  const { content = '', embeds, ...rest } = renderEmbedMessage(card, mark);
  const mentions = leadingMentions(content);
  const footer = embeds[0]?.footer?.text;
  const title = `**${renderTitle(card)}**`;
  const footerLine = smallPrint(escapeForDiscordWithin(footer ?? '', EMBED_FOOTER_MAX));
  const joinLines = (...lines: (string | undefined)[]) => lines.filter(Boolean).join('\n');
  const room = CONTENT_MAX - joinLines(mentions, title, footerLine).length - 2;
  const shown = withPointerIfCut(card, room);
  const description = renderSectionsWithin(cardSections(shown), room);
  return {
    ...rest,
    ...renderAttachments(shown),
    embeds: [],
    content: joinLines(mentions, title, description, footerLine),
  };
}

/** A plan that does not fit `room` says so in its first line, which is never left out, and comes as a file too. */
function withPointerIfCut(card: Card, room: number): Card {
  const { wholePlan, lines = [], files = [] } = card;
  if (!wholePlan || wholePlan.isShortened || (sectionsFitWithin(cardSections(card), room) && !hasOverlongLine(card)))
    return card;
  const pointer = pointToWholePlan({ ...wholePlan, file: wholePlan.file ?? files[0] });
  const shortened = { ...card, lines: [pointer, ...lines] };
  return wholePlan.file ? { ...shortened, files: [...files, wholePlan.file] } : shortened;
}

function hasOverlongLine({ lines = [], details = [], code = [] }: Card): boolean {
  if ([...lines, ...details].some((line) => escapeForDiscord(cardTextAsString(line)).length > LINE_MAX)) return true;
  return code.some((block) => fencedLines(block, Infinity).some((line) => line.length > CODE_LINE_MAX));
}

const renderTitle = ({ title }: Card): string => escapeForDiscordWithin(title, EMBED_TITLE_MAX).trim() || PLACEHOLDER;

export const leadingMentions = (content: string): string => /^(<@&?\d+> ?)*/.exec(content)?.[0].trimEnd() ?? '';

/** Where a message has text beside its embed, a push notification shows only that text. So mentions come with the title. */
const notificationText = (mentions: string, card: Card): string =>
  `${mentions} ${renderTitle(card)}\n${escapeForDiscord(warningOfCall(card))}`.trim();

const warningOfCall = (card: Card): string =>
  truncate(cardTextAsString((card.call && worstDangerOn(card)) ?? ''), WARNING_MAX);

/** Only ids from the config become mentions; nothing in the text of a card ever notifies anybody. */
function renderMentions(card: Card): Pick<DiscordMessageBody, 'content' | 'allowed_mentions'> {
  const { mentions = [] } = card;
  const users = mentions.filter((id) => /^\d{17,20}$/.test(id));
  const roles = mentions.filter((id) => /^role:\d{17,20}$/.test(id)).map((id) => id.slice('role:'.length));
  if (users.length + roles.length === 0) return { allowed_mentions: { parse: [] } };
  const written = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ');
  return { content: notificationText(written, card), allowed_mentions: { parse: [], users, roles } };
}

const isTooLarge = ({ text }: CardFile): boolean => Buffer.byteLength(text) > FILE_MAX;

function renderAttachments({ files }: Card): Pick<DiscordMessageBody, 'attachments' | 'files'> {
  if (!files) return {};
  const fitting = files.filter((file) => !isTooLarge(file));
  return {
    attachments: fitting.map(({ name }, index) => ({ id: String(index), filename: name })),
    files: fitting,
  };
}

const markText = (mark: string): string => `ref ${mark}`;

function renderFooter(text: string | undefined, mark: string | undefined): string {
  const reference = mark ? markText(mark) : '';
  const cardFooter = unformattedText(text ?? '', EMBED_FOOTER_MAX - reference.length - 3);
  return [cardFooter, reference].filter(Boolean).join(' · ');
}

/** Whether the end of a message says that it was posted under `mark`. */
export function carriesMark({ content, embeds }: Pick<APIMessage, 'content' | 'embeds'>, mark: string): boolean {
  return [content, ...embeds.map((embed) => embed.footer?.text)].some((text) => text?.endsWith(markText(mark)));
}

/** Discord refuses a message in which one custom id appears twice, and one with too many buttons. */
function limitButtons({ actions = [] }: Card): { readonly shown: readonly CardButton[]; readonly hidden: number } {
  const all = [...new Map(actions.map((action) => [action.ref, action])).values()];
  const shown = all.slice(0, ROWS_MAX * BUTTONS_PER_ROW);
  return { shown, hidden: all.length - shown.length };
}

function cardSections(card: Card): EmbedSection[] {
  const { call, lines = [] } = card;
  // The mentions stand above the embed, where a time would reach the notification as markup.
  const until = call?.until ? [['Open until ', call.until, '.']] : [];
  const all = [embedSection([...lines, ...until], 'line', (text) => renderLineWithin(text, LINE_MAX))];
  if (card.progress) all.push(embedSection([card.progress], 'line', renderProgress));
  all.push(embedSection(card.facts ?? [], 'fact', renderFact));
  if (card.table) all.push(tableSection(card.table));
  all.push(...(card.code ?? []).map(codeSection));
  const notes = [...(card.details ?? []), ...(card.tip ? [card.tip] : [])];
  all.push(embedSection(notes, 'line', (text) => smallPrint(renderLineWithin(text, LINE_MAX))));
  const tooLarge = (card.files ?? []).filter(isTooLarge);
  all.push(
    embedSection(tooLarge, 'line', ({ name }) =>
      escapeForDiscordWithin(`${name} is missing: it is too large for Discord.`, LINE_MAX),
    ),
  );
  const { hidden } = limitButtons(card);
  if (hidden > 0) all.push(embedSection([hidden], 'line', (count) => moreItemsNote(count, 'button')));
  return all.filter(({ items }) => items.some((item) => item.trim() !== ''));
}

/** Discord's small print, `-# `, wants something behind it. */
const smallPrint = (text: string): string => (text.trim() === '' ? '' : `-# ${text.trim()}`);

function renderFact({ label, value }: CardFact): string {
  return `**${escapeForDiscordWithin(label, LABEL_MAX).trim() || PLACEHOLDER}:** ${renderLineWithin(value, VALUE_MAX)}`;
}

function renderProgress({ done, total, says }: CardProgress): string {
  const share = total > 0 ? Math.min(1, Math.max(0, done / total)) : 0;
  const filledWidth = Math.round(share * BAR_WIDTH);
  return `${'▰'.repeat(filledWidth)}${'▱'.repeat(BAR_WIDTH - filledWidth)} ${done}/${total} ${escapeForDiscordWithin(says, LINE_MAX)}`;
}

function renderButtonRows(actions: readonly CardButton[], decision: CardDecision | undefined): Row[] {
  const buttons = actions.map((action) => renderButton(action, action === actions.at(-1) ? decision : undefined));
  const rows: Row[] = [];
  for (let start = 0; start < actions.length; start += BUTTONS_PER_ROW)
    rows.push({ type: ComponentType.ActionRow, components: buttons.slice(start, start + BUTTONS_PER_ROW) });
  return rows;
}

function renderButton(action: CardButton, decision: CardDecision | undefined): Button {
  const id = customId(BUTTON_PREFIX, action.ref);
  const all = decision && [id, decision.id, decision.stage, decision.count, decision.account, decision.cluster];
  return {
    type: ComponentType.Button,
    style: BUTTON_STYLES[action.style ?? 'plain'],
    label: unformattedText(action.label, BUTTON_LABEL_MAX) || PLACEHOLDER,
    custom_id: all && all.join('|').length <= CUSTOM_ID_MAX ? all.join('|') : id,
  };
}

export function customId(prefix: string, ref: string): string {
  const id = prefix + ref;
  if (ref !== '' && id.length <= CUSTOM_ID_MAX) return id;
  return fail('internal', {
    what: 'The card was not shown',
    why: `the reference of a button must have 1 to ${CUSTOM_ID_MAX - prefix.length} characters`,
    next: 'report this with the log',
  });
}

/** The reference in a button's or form's custom id, or undefined when it is none of ours. */
export function refInCustomId(id: string): string | undefined {
  const prefix = [BUTTON_PREFIX, FORM_PREFIX].find((candidate) => id.startsWith(candidate));
  if (prefix === undefined || id === prefix) return undefined;
  return id.slice(prefix.length).replace(DECISION, '');
}

export function decisionInCustomId(text: string): CardDecision | undefined {
  const [, id, stage, count, account, cluster] = DECISION.exec(text) ?? [];
  if (id === undefined) return undefined;
  return { id, stage: stage as CardDecision['stage'], count: Number(count), account: account || undefined, cluster };
}
