import {
  type APIEmbed,
  type APILabelComponent,
  type APIMessage,
  type APIModalInteractionResponseCallbackData,
  ButtonStyle,
  ComponentType,
  type MessageFlags,
  TextInputStyle,
} from 'discord.js';
import type { Action, Card, CardFile, Progress, Prompt, PromptField, ShownFact, Tone } from '../../src/core/card.ts';
import { fail } from '../../src/core/failure.ts';
import type { Picture } from '../../src/core/picture.ts';
import { cut, more } from '../../src/core/text/untrusted.ts';
import {
  BUTTON_LABEL_MAX,
  BUTTONS_PER_ROW,
  CONTENT_MAX,
  CUSTOM_ID_MAX,
  EMBED_DESCRIPTION_MAX,
  EMBED_TITLE_MAX,
  FILE_MAX,
  FOOTER_MAX,
  MODAL_FIELDS_MAX,
  MODAL_HINT_MAX,
  MODAL_INPUT_MAX,
  MODAL_LABEL_MAX,
  MODAL_TITLE_MAX,
  ROWS_MAX,
} from './limits.ts';
import { escapedTo, lineTo, plain } from './markdown.ts';
import { blockSection, type Section, section, squeezed, tableSection } from './section.ts';

/**
 * Cards as classic embeds with action rows, not Components V2: an embed may hold 6,000 characters instead of 4,000,
 * its footer is plain text, and its colour bar and title stay readable on a phone. Everything between title and
 * footer is one description, so the order of the card is the order people read.
 */

const COLOURS: Readonly<Record<Tone, number>> = {
  plain: 0x5865f2,
  good: 0x2e8b57,
  warning: 0xe6a700,
  bad: 0xc0392b,
  busy: 0x3498db,
};

const STYLES = { primary: ButtonStyle.Primary, danger: ButtonStyle.Danger, plain: ButtonStyle.Secondary } as const;

/** Longest line, fact value and fact label, before anything has to be shared out. */
const LINE_MAX = 1000;
const VALUE_MAX = 1000;
const LABEL_MAX = 100;
const BAR_WIDTH = 12;
/** What is shown where a text is empty but Discord wants at least one character. */
const NOTHING = '…';

const BUTTON = 'b:';
const FORM = 'f:';

export interface Body {
  readonly embeds: APIEmbed[];
  readonly components: Row[];
  /** Who is called; embeds call nobody. */
  readonly content?: string;
  /** All that the message has from now on; left out: it keeps what it has. */
  readonly attachments?: { readonly id: string; readonly filename: string; readonly description?: string }[];
  /** Travel beside the JSON. */
  readonly files?: readonly SentFile[];
  /** Still to be drawn. */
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
export function body(card: Card, mark?: string): Body {
  const description = squeezed(sections(card), EMBED_DESCRIPTION_MAX);
  const footer = footerOf(card.footer, mark);
  const embed: APIEmbed = {
    title: escapedTo(card.title, EMBED_TITLE_MAX).trim() || NOTHING,
    color: COLOURS[card.tone],
    ...(description && { description }),
    ...(footer && { footer: { text: footer } }),
  };
  return {
    embeds: [embed],
    components: rows(buttonsOf(card).shown),
    ...called(card.mentions ?? []),
    ...attached(card),
    ...(card.picture && { picture: card.picture }),
  };
}

/**
 * The same card without an embed, for channels where the bot lacks Embed Links: Discord then leaves embeds out, often
 * without a word. Shorter, and without colour.
 */
export function textBody(card: Card, mark?: string): Body {
  const { content, embeds, ...rest } = body(card, mark);
  const footer = embeds[0]?.footer?.text;
  const head = [...(content ? [content] : []), `**${escapedTo(card.title, EMBED_TITLE_MAX).trim() || NOTHING}**`];
  const tail = footer ? [small(escapedTo(footer, FOOTER_MAX))] : [];
  const room = CONTENT_MAX - [...head, ...tail].join('\n').length - 2;
  const description = squeezed(sections(card), room);
  const text = [...head, ...(description ? [description] : []), ...tail].join('\n');
  return { ...rest, embeds: [], content: text };
}

/** What of a message's text calls people; the rest of it was {@link textBody}. */
export const callsIn = (content: string): string => /^(<@&?\d+> ?)*$/.exec(content.split('\n')[0]!)?.[0] ?? '';

/** Ids of the config alone; nothing in a card's text ever calls anybody. */
function called(mentions: readonly string[]): Pick<Body, 'content' | 'allowed_mentions'> {
  const users = mentions.filter((id) => /^\d{17,20}$/.test(id));
  const roles = mentions.filter((id) => /^role:\d{17,20}$/.test(id)).map((id) => id.slice('role:'.length));
  if (users.length + roles.length === 0) return { allowed_mentions: { parse: [] } };
  const content = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ');
  return { content, allowed_mentions: { parse: [], users, roles } };
}

const isTooLarge = ({ text }: CardFile): boolean => Buffer.byteLength(text) > FILE_MAX;

function attached({ files }: Card): Pick<Body, 'attachments' | 'files'> {
  if (!files) return {};
  const fit = files.filter((file) => !isTooLarge(file));
  return {
    attachments: fit.map(({ name }, n) => ({ id: String(n), filename: name })),
    files: fit,
  };
}

const markText = (mark: string): string => `ref ${mark}`;

function footerOf(text: string | undefined, mark: string | undefined): string {
  const tail = mark ? markText(mark) : '';
  const own = plain(text ?? '', FOOTER_MAX - tail.length - 3);
  return [own, tail].filter(Boolean).join(' · ');
}

/** Whether the last words of a message say that it was posted under `mark`. */
export function carriesMark({ content, embeds }: Pick<APIMessage, 'content' | 'embeds'>, mark: string): boolean {
  return [content, ...embeds.map((embed) => embed.footer?.text)].some((text) => text?.endsWith(markText(mark)));
}

/** Discord refuses a message in which one custom id appears twice, and one with too many buttons. */
function buttonsOf({ actions = [] }: Card): { readonly shown: readonly Action[]; readonly hidden: number } {
  const all = [...new Map(actions.map((action) => [action.ref, action])).values()];
  const shown = all.slice(0, ROWS_MAX * BUTTONS_PER_ROW);
  return { shown, hidden: all.length - shown.length };
}

function sections(card: Card): Section[] {
  const { hidden } = buttonsOf(card);
  return [
    section(card.lines ?? [], 'line', (line) => lineTo(line, LINE_MAX)),
    section(card.progress ? [card.progress] : [], 'line', bar),
    section(card.facts ?? [], 'fact', fact),
    ...(card.table ? [tableSection(card.table)] : []),
    ...(card.code ?? []).map(blockSection),
    section(card.details ?? [], 'line', (line) => small(lineTo(line, LINE_MAX))),
    section((card.files ?? []).filter(isTooLarge), 'line', ({ name }) =>
      escapedTo(`${name} is missing: it is too large for Discord.`, LINE_MAX),
    ),
    section(hidden > 0 ? [hidden] : [], 'line', (count) => more(count, 'button')),
  ].filter(({ items }) => items.some((item) => item.trim() !== ''));
}

/** Discord's small print, `-# `, wants something behind it. */
const small = (line: string): string => (line.trim() === '' ? '' : `-# ${line.trim()}`);

function fact({ label, value }: ShownFact): string {
  return `**${escapedTo(label, LABEL_MAX).trim() || NOTHING}:** ${lineTo(value, VALUE_MAX)}`;
}

function bar({ done, total, says }: Progress): string {
  const share = total > 0 ? Math.min(1, Math.max(0, done / total)) : 0;
  const full = Math.round(share * BAR_WIDTH);
  return `${'▰'.repeat(full)}${'▱'.repeat(BAR_WIDTH - full)} ${done}/${total} ${escapedTo(says, LINE_MAX)}`;
}

function rows(actions: readonly Action[]): Row[] {
  const out: Row[] = [];
  for (let at = 0; at < actions.length; at += BUTTONS_PER_ROW) {
    const components = actions.slice(at, at + BUTTONS_PER_ROW).map(button);
    out.push({ type: ComponentType.ActionRow, components });
  }
  return out;
}

function button(action: Action): Button {
  return {
    type: ComponentType.Button,
    style: STYLES[action.style ?? 'plain'],
    label: plain(action.label, BUTTON_LABEL_MAX) || NOTHING,
    custom_id: customId(BUTTON, action.ref),
  };
}

function customId(prefix: string, ref: string): string {
  const id = prefix + ref;
  if (ref !== '' && id.length <= CUSTOM_ID_MAX) return id;
  return fail('internal', {
    what: 'The card was not shown',
    why: `the reference of a button must have 1 to ${CUSTOM_ID_MAX - prefix.length} characters`,
    next: 'report this with the log',
  });
}

/** The reference in a button's or form's custom id, or undefined when it is none of ours. */
export function refOf(id: string): string | undefined {
  return id.startsWith(BUTTON) || id.startsWith(FORM) ? id.slice(BUTTON.length) || undefined : undefined;
}

/** The form a button opens: text fields, whose custom ids are the names of their answers. */
export function form(ref: string, { title, fields }: Prompt) {
  if (fields.length < 1 || fields.length > MODAL_FIELDS_MAX)
    return fail('internal', {
      what: 'The form was not shown',
      why: `it has ${fields.length} fields, and Discord takes 1 to ${MODAL_FIELDS_MAX}`,
      next: 'report this with the log',
    });
  return {
    custom_id: customId(FORM, ref),
    title: plain(title, MODAL_TITLE_MAX) || NOTHING,
    components: fields.map(line),
  } satisfies APIModalInteractionResponseCallbackData;
}

function line(field: PromptField): APILabelComponent {
  const { name, label, hint, optional = false, long = false, most = MODAL_INPUT_MAX, value } = field;
  const about = hint?.trim() ? plain(hint, MODAL_HINT_MAX) : '';
  const max = Math.min(most, MODAL_INPUT_MAX);
  return {
    type: ComponentType.Label,
    label: plain(label, MODAL_LABEL_MAX) || NOTHING,
    // A placeholder cannot be read once something stands in the field.
    ...(about && value && { description: about }),
    component: {
      type: ComponentType.TextInput,
      custom_id: name,
      style: long ? TextInputStyle.Paragraph : TextInputStyle.Short,
      required: !optional,
      max_length: max,
      ...(about && !value && { placeholder: about }),
      ...(value && { value: cut(value, max) }),
    },
  };
}
