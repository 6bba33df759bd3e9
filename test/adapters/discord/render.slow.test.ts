import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { escapeForDiscord } from '../../../adapters/discord/markdown.ts';
import { renderModal } from '../../../adapters/discord/modal.ts';
import { renderEmbedMessage, renderTextMessage } from '../../../adapters/discord/render.ts';
import type { Card, Tone } from '../../../src/core/chat/card.ts';
import { cardFullOf, cards, destroyPrompt, foreign, hostile, hostileTexts } from '../../support/fakes/sample-cards.ts';
import { discordApiPresent, schemaProblems, strayFields } from '../../support/oracles/discord-api.ts';
import { mentionsOpen, messageProblems, modalProblems } from '../../support/oracles/discord-message.ts';
import { liveMarkup, markdown, visibleText } from '../../support/platforms/discord-text.ts';

/** What nobody can see; U+2060 is our own way to take mentions and fences apart. */
const HIDDEN =
  /[\u0000-\u0009\u000B-\u001F\u007F-\u009F\u200B\u200C\u200E\u200F\u202A-\u202E\u2061-\u2069\uD800-\uDFFF]/u;

const SCHEMAS = ['MessageCreateRequest', 'MessageEditRequestPartial', 'IncomingWebhookUpdateRequestPartial'];

const messageOf = ({ content = '', embeds, components }: ReturnType<typeof renderEmbedMessage>) =>
  ({ content, embeds, components, flags: 0 }) as unknown as Parameters<typeof messageProblems>[0];
const shownOf = (card: Card, mark?: string) => messageOf({ ...renderEmbedMessage(card, mark), content: '' });
const seen = (card: Card) => visibleText(shownOf(card));

/** Everything Discord would refuse, and everything it would let pass although it harms people. */
function expectSound(card: Card): void {
  for (const { picture: _, ...sent } of [
    renderEmbedMessage(card, '0123456789ab'),
    renderTextMessage(card, '0123456789ab'),
  ]) {
    const message = messageOf(sent);
    expect(messageProblems(message)).toEqual([]);
    expect(mentionsOpen(sent.allowed_mentions)).toBeUndefined();
    expect(foreign(liveMarkup(message))).toEqual({ mentions: [], links: [] });
    expect(visibleText(message)).not.toMatch(HIDDEN);
    expect(fencesClosed(sent.embeds[0]?.description ?? sent.content ?? '')).toBe(true);
  }
}

/** Every fence that opens is closed, so that nothing after it is swallowed or let out. */
const fencesClosed = (text: string): boolean => (text.match(/```/g) ?? []).length % 2 === 0;

describe('cards on Discord', () => {
  test.each(Object.entries<Card>(cards))('the card %s looks as it did', async (name, card) => {
    expectSound(card);
    await expect(`${JSON.stringify(renderEmbedMessage(card), null, 2)}\n`).toMatchFileSnapshot(
      `../../fixtures/golden/discord/${name}.json`,
    );
  });

  test.each(Object.entries(hostile))('hostile text stays text: %s', (_, card) => expectSound(card));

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

  test('each part of a long card keeps some room, and says how much is missing', () => {
    const long = (word: string) => Array.from({ length: 300 }, (_, line) => `${word} ${line} ${'and more '.repeat(8)}`);
    const card: Card = {
      title: 'Everything at once',
      tone: 'bad',
      lines: long('line'),
      facts: long('fact').map((value, at) => ({ label: `Fact ${at}`, value })),
      table: { columns: ['Row'], rows: long('row').map((text) => [text]) },
      code: [long('code').join('\n'), 'pct unlock 103'],
      footer: 'Request q7f3k1',
    };
    expectSound(card);
    for (const what of ['line 0', 'Fact 0', 'row 0', 'code 0', 'pct unlock 103', 'Request q7f3k1'])
      expect(seen(card)).toContain(what);
    expect(seen(card).match(/… \d+ more (line|fact|row)s/g)).toHaveLength(4);
  });

  test('buttons beyond what Discord can show are counted, and none is shown twice', () => {
    const actions = Array.from({ length: 30 }, (_, at) => ({ ref: `r${at}`, label: `Button ${at}` }));
    const card: Card = { title: 'x', tone: 'plain', actions: [...actions, actions[0]!] };
    expectSound(card);
    expect(seen(card)).toContain('… 5 more buttons');
    expect(renderEmbedMessage(card).components.flatMap((row) => row.components)).toHaveLength(25);
  });

  test('each row of a table is one line of ordinary text', () => {
    expect(renderEmbedMessage(cards.table).embeds[0]?.description?.split('\n').slice(0, 2)).toEqual([
      '-# Guest · Status · Node · Memory · Disk',
      '**100 guest-0.example.org** · stopped · ovh1 · Memory 0.5/16 GiB · Disk 0/200 GiB',
    ]);
  });

  test('what names a row is never cut: people copy it into their next command', () => {
    const name = 'autodaily261114020001';
    const rows = [[name, '2026-11-14 02:00:01', 'A', '352 B', '2026-11-13 10:15:08', 'snapshot', '7cf3b9ff']];
    const columns = ['From', 'Taken', 'Same', 'Size', 'Changed', 'Kind', 'SHA-256'];
    expect(seen({ title: 'Versions', tone: 'plain', table: { columns, rows } })).toContain(name);
  });

  test('a huge table is drawn without drawing every row', () => {
    const rows = Array.from({ length: 20_000 }, (_, row) => [String(row), 'guest']);
    expect(seen({ title: 'x', tone: 'plain', table: { columns: ['VMID', 'Name'], rows } })).toMatch(
      /… 19\d{3} more rows/,
    );
  });

  test('a reference that Discord cannot carry is an error, not another button', () => {
    const with_ = (ref: string): Card => ({ title: 'x', tone: 'plain', actions: [{ ref, label: 'Go' }] });
    expect(() => renderEmbedMessage(with_('r'.repeat(99)))).toThrow('reference of a button');
    expect(() => renderEmbedMessage(with_(''))).toThrow('reference of a button');
    expectSound(with_('r'.repeat(98)));
  });

  test('a form asks within the limits of Discord', async () => {
    for (const text of [destroyPrompt.title, ...Object.values(hostileTexts)]) {
      const asked = renderModal('d1', { title: text, fields: [{ name: 'typed', label: text, hint: text }] });
      expect(modalProblems(asked)).toEqual([]);
    }
    const json = `${JSON.stringify(renderModal('d1', destroyPrompt), null, 2)}\n`;
    await expect(json).toMatchFileSnapshot('../../fixtures/golden/discord/form.json');
    const six = Array.from({ length: 6 }, (_, at) => ({ name: `f${at}`, label: 'One more' }));
    expect(() => renderModal('d1', { title: 'Too much', fields: six })).toThrow('Discord takes 1 to 5');
  });
});

const nasty = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 300 }),
  fc.string({ unit: fc.constantFrom(...'`*_~|[]()<>@#-+\\/:\n{}u202E1.a '), maxLength: 300 }),
  fc.constantFrom(...Object.values(hostileTexts)),
  fc.tuple(fc.constantFrom(...Object.values(hostileTexts)), fc.string()).map((parts) => parts.join('')),
);
const list = <T>(of: fc.Arbitrary<T>, maxLength: number) => fc.array(of, { maxLength });
const anyCard: fc.Arbitrary<Card> = fc.record(
  {
    title: nasty,
    tone: fc.constantFrom<Tone>('plain', 'good', 'warning', 'bad', 'busy'),
    lines: list(nasty, 40),
    facts: list(fc.record({ label: nasty, value: nasty }), 30),
    table: fc.record({ columns: list(nasty, 12), rows: list(list(nasty, 12), 30) }),
    code: list(nasty, 20),
    progress: fc.record({ done: fc.double(), total: fc.double(), says: nasty }),
    actions: list(fc.record({ ref: fc.base64String({ minLength: 1, maxLength: 24 }), label: nasty }), 30),
    footer: nasty,
  },
  { requiredKeys: ['title', 'tone'] },
);

describe('any card on Discord', () => {
  test('keeps every limit and shows no live markup', () => {
    fc.assert(fc.property(anyCard, expectSound), { numRuns: 150 });
  });

  test('full of one text keeps every limit', () => {
    fc.assert(
      fc.property(nasty, (text) => expectSound(cardFullOf(text))),
      { numRuns: 100 },
    );
  });

  test('escaped text reads as what it was', () => {
    const printable = fc.string({ unit: fc.constantFrom(...'`*_~|[]()<>@#-+\\/:{}1.a e'), maxLength: 80 });
    fc.assert(
      fc.property(printable, (text) => {
        expect(markdown(escapeForDiscord(text))).toBe(text);
      }),
    );
  });
});

test('a file that is too large for Discord is named on the card, and the others come along', () => {
  const file = (name: string, text: string) => ({ name, type: 'text/plain', text });
  const sent = renderEmbedMessage({
    title: 'Plan',
    tone: 'plain',
    files: [file('a.md', 'é'.repeat(6 * 1024 ** 2)), file('b.md', 'b')],
  });
  expect(sent.attachments).toEqual([{ id: '0', filename: 'b.md' }]);
  expect(sent.files?.map(({ name }) => name)).toEqual(['b.md']);
  expect(sent.embeds[0]?.description).toContain('a.md is missing: it is too large for Discord.');
});

describe.skipIf(!discordApiPresent)('Discord’s own description of its API', () => {
  function expectDescribed(schema: string, sent: unknown): void {
    expect(schemaProblems(schema, sent)).toEqual([]);
    expect(strayFields(schema, sent)).toEqual([]);
  }

  test('takes every card, and knows each of its fields', () => {
    const full = Object.values(hostileTexts).map((text) => cardFullOf(text));
    for (const card of [...Object.values<Card>(cards), ...Object.values(hostile), ...full])
      for (const { picture: _, ...sent } of [
        renderEmbedMessage(card, '0123456789ab'),
        renderTextMessage(card, '0123456789ab'),
      ])
        for (const schema of SCHEMAS) expectDescribed(schema, sent);
  });

  test('takes every form', () => {
    for (const text of [destroyPrompt.title, ...Object.values(hostileTexts)]) {
      const asked = renderModal('d1', { title: text, fields: [{ name: 'typed', label: text, hint: text }] });
      expectDescribed('ModalInteractionCallbackRequestData', asked);
    }
  });
});
