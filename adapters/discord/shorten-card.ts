import type { Table } from '../../src/core/chat/card.ts';
import { rowAsLine, tableHeading } from '../../src/core/text/table.ts';
import { moreItemsNote, truncate } from '../../src/core/text/untrusted.ts';
import { escapeForDiscord, escapeForDiscordWithin, fencedLines } from './markdown.ts';

/** A part of a card that can be shortened by leaving out whole items at its end. */
export interface EmbedSection {
  readonly items: readonly string[];
  readonly noun: 'row' | 'line' | 'fact';
  /** How many leading items always stay and are not counted, such as the column names of a table. */
  readonly head?: number;
  /** The items stand in a code block. */
  readonly fenced?: boolean;
  /** How many items were never rendered, since they could not fit. */
  readonly omitted?: number;
}

/** No more items than this can fit an embed in a readable form; the others are only counted. */
const ITEMS_MAX = 400;

/** Makes a section of the first {@link ITEMS_MAX} items. */
export function embedSection<T>(
  items: readonly T[],
  noun: EmbedSection['noun'],
  render: (item: T) => string,
): EmbedSection {
  return { items: items.slice(0, ITEMS_MAX).map(render), noun, omitted: Math.max(0, items.length - ITEMS_MAX) };
}

const FENCE_OPEN = '```\n';
const FENCE_CLOSE = '\n```';
const SEPARATOR = '\n';
/** A page of Details holds no longer line, so none of those is cut. */
export const CODE_LINE_MAX = 2500;
/** More parts than this would each get too little room to say anything. */
const SECTIONS_MAX = 16;

const ROW_VALUES_MAX = 1000;

/** Each row is a line of ordinary text, since a phone wraps a code block out of its columns. */
export function tableSection(table: Table): EmbedSection {
  const rows = embedSection(table.rows, 'row', (row) => {
    const { name, values } = rowAsLine(table.columns, row);
    return `**${escapeForDiscord(name)}**${escapeForDiscordWithin(values, ROW_VALUES_MAX)}`;
  });
  return { ...rows, items: [`-# ${escapeForDiscord(tableHeading(table) || '–')}`, ...rows.items], head: 1 };
}

export const codeSection = (text: string): EmbedSection => ({
  ...embedSection(fencedLines(text.replace(/\s+$/, ''), CODE_LINE_MAX), 'line', (line) => line),
  fenced: true,
});

/** Whether `max` characters show every item of the sections. */
export function sectionsFitWithin(sections: readonly EmbedSection[], max: number): boolean {
  if (sections.length > SECTIONS_MAX || sections.some(({ omitted = 0 }) => omitted > 0)) return false;
  return sections.map(renderWhole).join(SEPARATOR).length <= max;
}

/** Renders all sections in at most `max` characters. Small ones stay whole, and the large ones share what is left. */
export function renderSectionsWithin(sections: readonly EmbedSection[], max: number): string {
  const kept = sections.slice(0, SECTIONS_MAX);
  const droppedCount = sections.length - kept.length;
  const ending = droppedCount > 0 ? SEPARATOR + moreItemsNote(droppedCount, 'block') : '';
  const room = max - ending.length - SEPARATOR.length * Math.max(0, kept.length - 1);
  const texts = shareRoom(kept, room).map(({ part, share }) => renderWithin(part, share));
  return texts.join(SEPARATOR) + ending;
}

/** A section that needs less than an even share of `room` gets all that it needs; the others share the rest evenly. */
function shareRoom(sections: readonly EmbedSection[], room: number): readonly { part: EmbedSection; share: number }[] {
  const claims = sections.map((part) => ({ part, needed: renderWhole(part).length, share: 0 }));
  let left = room;
  for (const [served, claim] of claims.toSorted((a, b) => a.needed - b.needed).entries()) {
    claim.share = Math.min(claim.needed, Math.floor(left / (claims.length - served)));
    left -= claim.share;
  }
  return claims;
}

const withFence = (part: EmbedSection, text: string): string => (part.fenced ? FENCE_OPEN + text + FENCE_CLOSE : text);

const renderWhole = (part: EmbedSection): string => withFence(part, renderItems(part, part.items.length));

function renderWithin(part: EmbedSection, max: number): string {
  const whole = renderWhole(part);
  if (whole.length <= max) return whole;
  const room = max - withFence(part, '').length;
  const keptCount = countFitting(part, room);
  if (keptCount <= (part.head ?? 0)) return withFence(part, truncate(part.items.join('\n'), room));
  return withFence(part, renderItems(part, keptCount));
}

/** How many items fit into `room` together with the line that counts the others. */
function countFitting(part: EmbedSection, room: number): number {
  let length = moreItemsNote(countLeftOut(part, 0), part.noun).length;
  for (const [index, item] of part.items.entries()) {
    length += item.length + 1;
    if (length > room) return index;
  }
  return part.items.length;
}

const countLeftOut = (part: EmbedSection, keptCount: number): number =>
  part.items.length - keptCount + (part.omitted ?? 0);

function renderItems(part: EmbedSection, keptCount: number): string {
  const lines = part.items.slice(0, keptCount);
  const leftOut = countLeftOut(part, keptCount);
  if (leftOut > 0) lines.push(moreItemsNote(leftOut, part.noun));
  return lines.join('\n');
}
