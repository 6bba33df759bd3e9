import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { render } from '../../../../adapters/web/render.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Card, CardText } from '../../../../src/core/chat/card.ts';
import type { StoredDetails } from '../../../../src/core/store/store.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { codeBlock, inDetails, inPieces, rootLinesOfStep, takeOutBlocks } from '../../../../src/core/text/folded.ts';
import { guestPart, vmidsIn } from '../../../../src/core/text/parts.ts';
import { bodyOf, shellBlock } from '../../../../src/incidents/news-text.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';
import { detailsFolder, openDetails } from '../../../../src/messages/details.ts';
import { closedCard } from '../../../support/platforms/closed-card.ts';

const place = { platform: 'slack', channel: 'C1' } as const;

/** Presses Details until the last page. All that is stored goes through JSON. */
async function pagesOf(written: Partial<Card>): Promise<Card[]> {
  const rows = new Map<string, StoredDetails>();
  const store = {
    saveDetails: async (row: StoredDetails) => void rows.set(row.id, JSON.parse(JSON.stringify(row))),
    details: async (id: string) => rows.get(id),
  };
  const fold = detailsFolder({ store, clock: { now: () => 0 }, log: { warn: () => undefined } });
  const send = (card: Card) => fold(cardWithPrefix(card, '/', { findCommand: () => ({ options: {} }) }), place);
  const pages = [await send({ title: 'Title', tone: 'bad', ...written })];
  for (let button = pages[0]!.actions?.at(-1); button?.opensDetails; button = pages.at(-1)!.actions?.at(-1)) {
    const actor = { platform: 'slack', id: 'U1', name: 'alice' } as const;
    pages.push(await send((await openDetails({ ref: button.ref, place, actor }, store))!));
  }
  return pages;
}

test('a marked line and a block move to Details, and the other lines stay', async () => {
  const lines = ['stays', inDetails('folded'), cardText`For 101: ${codeBlock('# as root', 'mv /a {root}b')}`];
  expect(await pagesOf({ lines, details: ['last'] })).toMatchObject([
    { lines: ['stays'] },
    { lines: ['folded', 'For 101: ', 'last'], code: ['# as root\nmv /a {root}b'] },
  ]);
  expect(closedCard({ title: 'Title', tone: 'bad', lines })).toBe('🔴 Title\nstays\n[Details]\n');
});

test.each([
  ['many short ones', Array.from({ length: 40 }, (_, n) => `true ${n}`)],
  ['long ones', Array.from({ length: 9 }, (_, n) => `${n}`.padEnd(430 + 250 * n, ' && true'))],
])('no chat cuts a block: %s', async (_, texts) => {
  const blocks = texts.map((text) => `${text} # end`);
  const pages = await pagesOf({ details: blocks.flatMap((block) => ['*_'.repeat(100), codeBlock(block)]) });
  for (const draw of [(page: Card) => renderCard(page), (page: Card) => renderEmbedMessage(page), render]) {
    const drawn = JSON.stringify(pages.map((page) => draw(page)));
    expect(blocks.filter((block) => !drawn.includes(block))).toEqual([]);
  }
});

test('a block goes on over pages between its lines, and half a line is never shown', async () => {
  const [a, b] = ['a'.repeat(2000), 'b'.repeat(2000)];
  const pages = await pagesOf({ details: [codeBlock(a, b), codeBlock('first', 'c'.repeat(5000))] });
  expect(pages.flatMap(({ code = [] }) => code)).toEqual([a, b]);
  expect(pages.at(-1)!.lines).toEqual([expect.stringContaining('too long')]);
});

test('a long line of Details goes on in the next, and a block is never divided like that', async () => {
  const long = 'word '.repeat(150).trim();
  const [, page] = await pagesOf({ details: [long] });
  expect(page!.lines!.join('').replace('…', '')).toBe(long);
  expect(inPieces(codeBlock(long))).toEqual([codeBlock(long)]);
});

test('root’s lines for a step are a block for each guest in Details, and one block for a pager', () => {
  const line = (vmid: number, words: string): CardText => [guestPart({ vmid }, words)];
  const shell = [line(101, 'free a'), line(101, 'free b'), line(102, 'free c')];
  const news = worded('Title', [], { id: 'free', says: 'delete them.', needs: [], shell, isShellInDetails: true });
  expect(shellBlock([news])).toBeUndefined();
  expect(takeOutBlocks(bodyOf(news)).code).toEqual(['free a\nfree b', 'free c']);
  expect(vmidsIn(bodyOf(news).at(-1)!)).toEqual([102]);
  expect(rootLinesOfStep([...bodyOf(news), codeBlock('another way')])).toEqual(['free a\nfree b\nfree c']);
});

test('only the first green button in sight stays green', () => {
  const green = (label: string) => ({ ref: label, label, style: 'primary' }) as const;
  const actions = [{ ...green('a'), isInDetails: true } as const, green('b'), green('c')];
  expect(closedCard({ title: 'Title', tone: 'plain', actions })).toBe('Title\n[*b] [c] [Details]\n');
});
