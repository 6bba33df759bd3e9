import {
  type Card,
  type CardBold,
  type CardButton,
  type CardCode,
  type CardFile,
  type CardText,
  type CardTime,
  type Tone,
  withPictureAsText,
} from '../../src/core/chat/card.ts';
import type { Picture } from '../../src/core/chat/picture.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { foldTableRow, isTableFolded } from '../../src/core/text/table.ts';
import { moreItemsNote, truncate, visibleBlock, visibleLine } from '../../src/core/text/untrusted.ts';

/**
 * A card as the page draws it: every text already made visible (control, bidi and zero-width characters) and cut.
 * The page sets these texts through `textContent` only, so nothing here needs escaping.
 */
export interface WebCardView {
  readonly title: string;
  readonly tone: Tone;
  /** Its tone tells what may happen, and not what has. */
  readonly isPlan?: true;
  readonly lines: readonly TextView[];
  readonly facts: readonly { readonly label: string; readonly value: TextView }[];
  readonly table?: TableView;
  readonly code: readonly string[];
  readonly progress?: { readonly done: number; readonly total: number; readonly says: string };
  /** `address` is a path on this server. */
  readonly picture?: { readonly address: string; readonly alt: string };
  readonly actions: readonly ActionView[];
  readonly details: readonly TextView[];
  readonly footer?: string;
  readonly tip?: TextView;
  /** Files are never cut, because they are saved. */
  readonly files?: readonly CardFile[];
  /** These notes say what was left out because it was too much for one message. */
  readonly cuts: readonly string[];
}

/** The page writes times in the browser's zone. */
export type TextView =
  | string
  | readonly (string | CardTime | CardCode | CardBold | { readonly says: string; readonly url: string })[];

export interface TableView {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** For each row of a table with many columns: what a phone shows below its first two values. */
  readonly rest?: readonly string[];
}

/** A button. The page asks for its prompt when it is pressed, so the prompt does not travel with the card. */
export interface ActionView {
  readonly ref: string;
  readonly label: string;
  readonly style: 'plain' | 'primary' | 'danger';
}

/**
 * These limits are our own: as much as a browser draws at once and a person still reads. They count characters or
 * items.
 */
export const WEB_CARD_LIMITS = {
  title: 300,
  /** For the names of facts, the heads of columns, and buttons. */
  label: 80,
  text: 10_000,
  cell: 1_000,
  lines: 200,
  facts: 100,
  columns: 20,
  rows: 200,
  code: 20,
  actions: 25,
} as const;

type ItemKind = Parameters<typeof moreItemsNote>[1];

type CardViewDraft = { -readonly [Key in keyof WebCardView]: WebCardView[Key] };

export function render(original: Card, addressOf?: (picture: Picture) => string): WebCardView {
  const card = addressOf ? original : withPictureAsText(original);
  const cuts: string[] = [];
  const takeAtMost = <T>(list: readonly T[] | undefined, limit: number, kind: ItemKind): readonly T[] => {
    const all = list ?? [];
    if (all.length > limit) cuts.push(moreItemsNote(all.length - limit, kind));
    return all.slice(0, limit);
  };
  // The notes in `cuts` come in the order in which the parts are rendered here.
  const lines = takeAtMost(card.lines, WEB_CARD_LIMITS.lines, 'line').map(renderText);
  const facts = takeAtMost(card.facts, WEB_CARD_LIMITS.facts, 'fact').map(({ label, value }) => ({
    label: toShortLine(label, WEB_CARD_LIMITS.label),
    value: renderText(value),
  }));
  const table = card.table && renderTable(card.table, takeAtMost);
  const picture = addressOf && card.picture;
  const view: CardViewDraft = {
    title: toShortLine(card.title, WEB_CARD_LIMITS.title),
    tone: card.tone,
    lines,
    facts,
    table,
    code: takeAtMost(card.code, WEB_CARD_LIMITS.code, 'block').map((block) =>
      truncate(visibleBlock(block), WEB_CARD_LIMITS.text),
    ),
    progress: card.progress && renderProgress(card.progress),
    actions: takeAtMost(card.actions, WEB_CARD_LIMITS.actions, 'button').map(renderAction),
    details: takeAtMost(card.details, WEB_CARD_LIMITS.lines, 'line').map(renderText),
    picture: picture && { address: addressOf(picture), alt: toShortLine(picture.alt, WEB_CARD_LIMITS.text) },
    footer: card.footer === undefined ? undefined : toShortLine(card.footer, WEB_CARD_LIMITS.text),
    cuts,
  };
  if (card.tip) view.tip = renderText(card.tip);
  if (card.wholePlan) view.isPlan = true;
  if (card.files?.length)
    view.files = card.files.map((file) => ({ ...file, name: toShortLine(file.name, WEB_CARD_LIMITS.label) }));
  return view;
}

/** A text that has to be cut loses its times and links, and becomes plain words. */
function renderText(line: CardText): TextView {
  const words = visibleLine(cardTextAsString(line));
  if (typeof line === 'string' || words.length > WEB_CARD_LIMITS.text) return truncate(words, WEB_CARD_LIMITS.text);
  return line.map((part) => {
    if (typeof part === 'string') return visibleLine(part);
    if (!('says' in part)) return part;
    if ('isCode' in part) return { says: visibleLine(part.says), isCode: true };
    if ('isBold' in part) return { says: visibleLine(part.says), isBold: true };
    if (part.url === undefined) return visibleLine(part.says);
    return { says: visibleLine(part.says), url: part.url };
  });
}

/** Makes one line of at most `limit` characters. */
export function toShortLine(value: string, limit: number): string {
  return truncate(visibleLine(value), limit);
}

function renderTable(
  { columns, rows }: NonNullable<Card['table']>,
  takeAtMost: <T>(list: readonly T[], limit: number, kind: ItemKind) => readonly T[],
): TableView {
  const heads = takeAtMost(columns, WEB_CARD_LIMITS.columns, 'column').map((column) =>
    toShortLine(column, WEB_CARD_LIMITS.label),
  );
  const shownRows = takeAtMost(rows, WEB_CARD_LIMITS.rows, 'row');
  const view = {
    columns: heads,
    rows: shownRows.map((row) => heads.map((_, i) => toShortLine(row[i] ?? '', WEB_CARD_LIMITS.cell))),
  };
  if (!isTableFolded({ columns: heads })) return view;
  return { ...view, rest: shownRows.map((row) => foldTableRow(heads, row.slice(0, heads.length)).rest) };
}

/** The values are clamped, so that the bar is never over-full and never divides by zero. */
function renderProgress({ done, total, says }: NonNullable<Card['progress']>): NonNullable<WebCardView['progress']> {
  const whole = Number.isFinite(total) && total > 0 ? total : 1;
  const part = Number.isFinite(done) ? Math.min(Math.max(done, 0), whole) : 0;
  return { done: part, total: whole, says: toShortLine(says, WEB_CARD_LIMITS.title) };
}

/** A button without words is still a button that must be told apart: it shows its reference. */
function renderAction({ ref, label, style }: CardButton): ActionView {
  return { ref, label: toShortLine(label, WEB_CARD_LIMITS.label).trim() || ref, style: style ?? 'plain' };
}
