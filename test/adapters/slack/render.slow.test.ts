import fc from 'fast-check';
import { expect, test } from 'vitest';
import { homeBlocks, renderCard } from '../../../adapters/slack/render.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { cards, foreign, hostile, hostileTexts } from '../../support/fakes/sample-cards.ts';
import { checkBlocks, checkView } from '../../support/oracles/slack-blocks.ts';
import { liveMarkup, visibleText } from '../../support/platforms/slack-text.ts';

const hidden =
  /[\u0000-\u0009\u000B-\u001F\u007F-\u009F\u200B\u200C\u200E\u200F\u202A-\u202E\u2060-\u2069\uD800-\uDFFF]/u;

type Json = Record<string, unknown>;
const seen = ({ text, blocks }: ReturnType<typeof renderCard>) =>
  visibleText({ text, blocks: blocks as unknown as Json[] });

function expectSound(card: Card): void {
  const rendered = renderCard(card);
  const { text, blocks } = rendered;
  expect(checkBlocks(blocks)).toEqual({ problems: [], tooLong: false });
  expect(budget(blocks)).toBeLessThanOrEqual(10_000);
  expect(text.length).toBeGreaterThan(0);
  expect(text.length).toBeLessThanOrEqual(4_000);
  expect(JSON.stringify(blocks)).not.toContain('"mrkdwn"');
  expect(foreign(liveMarkup({ text, blocks: blocks as unknown as Json[] }))).toEqual({ mentions: [], links: [] });
  expect(seen(rendered)).not.toMatch(hidden);
  expect(text).not.toMatch(hidden);
}

/** All text, as Slack seems to count it against its undocumented budget. */
function budget(value: unknown): number {
  if (Array.isArray(value)) return value.reduce((sum: number, one) => sum + budget(one), 0);
  if (typeof value !== 'object' || value === null) return 0;
  return Object.entries(value).reduce(
    (sum, [key, one]) => sum + (key === 'text' && typeof one === 'string' ? one.length : budget(one)),
    0,
  );
}

test.each(Object.entries(cards))('the card %s looks as it did', async (name, card) => {
  expectSound(card);
  const json = `${JSON.stringify(renderCard(card), null, 2)}\n`;
  await expect(json).toMatchFileSnapshot(`../../fixtures/golden/slack/${name}.json`);
});

test.each(Object.entries(hostile))('hostile text stays text: %s', (_, card) => expectSound(card));

test('the text of a card is shown as it is, not interpreted', () => {
  const lines = [hostileTexts.slackLinks, hostileTexts.slackMentions];
  const shown = seen(renderCard({ title: 'x', tone: 'plain', lines }));
  expect(shown).toContain(lines[0]);
  expect(shown).toContain(lines[1]);
});

test('a table says how many rows are left out', () => {
  const rows = Array.from({ length: 400 }, (_, row) => [`guest-${row}`, 'running', 'ovh1', '1 GiB']);
  const table = { columns: ['Guest', 'Status', 'Node', 'Memory'], rows };
  const shown = seen(renderCard({ title: 'x', tone: 'plain', table }));
  const left = Number(/… (\d+) more rows/.exec(shown)?.[1]);
  expect(left + [...shown.matchAll(/guest-\d+/g)].length).toBe(400);
});

test('a row is one line in a message, in its notification and on the home tab', () => {
  const message = renderCard(cards.table);
  for (const shown of [seen(message), message.text, seen({ text: '', blocks: homeBlocks([cards.table]) })])
    expect(shown).toContain('\n100 guest-0.example.org · stopped · ovh1 · Memory 0.5/16 GiB · Disk 0/200 GiB\n');
});

const text = fc.oneof(
  fc.constantFrom(...Object.values(hostileTexts)),
  fc.string({ unit: 'binary', maxLength: 200 }),
  fc.string({ unit: 'grapheme', maxLength: 4000 }),
);
const some = <T>(of: fc.Arbitrary<T>, maxLength: number) => fc.option(fc.array(of, { maxLength }), { nil: undefined });
const anyCard: fc.Arbitrary<Card> = fc.record({
  title: text,
  tone: fc.constantFrom('plain', 'good', 'warning', 'bad', 'busy'),
  lines: some(text, 80),
  facts: some(fc.record({ label: text, value: text }), 40),
  table: fc.option(
    fc.record({
      columns: fc.array(text, { maxLength: 15 }),
      rows: fc.array(fc.array(text, { maxLength: 15 }), { maxLength: 60 }),
    }),
    { nil: undefined },
  ),
  code: some(text, 30),
  progress: fc.option(fc.record({ done: fc.double(), total: fc.double(), says: text }), { nil: undefined }),
  actions: some(
    fc.record({
      ref: fc.string({ minLength: 1, maxLength: 40 }),
      label: text,
      style: fc.constantFrom(undefined, 'primary', 'danger'),
    }),
    40,
  ),
  footer: fc.option(text, { nil: undefined }),
});

test('any card is within every limit of Slack and never becomes markup', () => {
  fc.assert(fc.property(anyCard, expectSound), { numRuns: 150 });
});

test('any set of cards makes a home tab that Slack takes', () => {
  const home = fc.array(anyCard, { maxLength: 40 });
  fc.assert(
    fc.property(home, (all) => {
      expect(checkView({ type: 'home', blocks: homeBlocks(all) }).problems).toEqual([]);
    }),
    { numRuns: 20 },
  );
});
