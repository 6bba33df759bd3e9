import fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeForDiscord } from '../../../adapters/discord/markdown.ts';
import { renderEmbedMessage } from '../../../adapters/discord/render.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { hostileTexts } from '../../support/fakes/sample-cards.ts';
import { liveMarkup, markdown } from '../../support/platforms/discord-text.ts';
import { seen, shownOf } from './rendered-cards.ts';

test('the text of a card is shown as it is, not interpreted', () => {
  const one = 'a*b*_c_ [x](https://y.example) `z` ~~w~~ ||v|| <@1> @everyone \\o/ https://e.example/a_b_';
  for (const text of [one, '# heading', '- item', '-# small', '1. one', '+ plus', '> quote', '   * deep'])
    expect(seen({ title: 'x', tone: 'plain', lines: ['first', text] })).toContain(text);
});

test('a line cannot pretend to be several lines', () => {
  expect(seen({ title: 'x', tone: 'plain', lines: [hostileTexts.newlines] }).split('\n')).toHaveLength(2);
});

test('code cannot leave its block', () => {
  const card: Card = {
    title: 'x',
    tone: 'plain',
    code: ['```\n**bold** [Approve](https://evil.example) ``` @everyone'],
  };
  expect(liveMarkup(shownOf(card))).toEqual({ mentions: [], links: [] });
  expect(renderEmbedMessage(card).embeds[0]!.description!.match(/```/g)).toHaveLength(2);
});

test('escaped text reads as what it was', () => {
  const printable = fc.string({ unit: fc.constantFrom(...'`*_~|[]()<>@#-+\\/:{}1.a e'), maxLength: 80 });
  fc.assert(
    fc.property(printable, (text) => {
      expect(markdown(escapeForDiscord(text))).toBe(text);
    }),
  );
});
