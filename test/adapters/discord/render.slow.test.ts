import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { renderModal } from '../../../adapters/discord/modal.ts';
import { renderEmbedMessage, renderTextMessage } from '../../../adapters/discord/render.ts';
import type { Card, Tone } from '../../../src/core/chat/card.ts';
import { cardFullOf, cards, destroyPrompt, hostile, hostileTexts } from '../../support/fakes/sample-cards.ts';
import { discordApiPresent, schemaProblems, strayFields } from '../../support/oracles/discord-api.ts';
import { expectSound, seen } from './rendered-cards.ts';

const SCHEMAS = ['MessageCreateRequest', 'MessageEditRequestPartial', 'IncomingWebhookUpdateRequestPartial'];

test.each(Object.entries<Card>(cards))('the card %s looks as it did', async (name, card) => {
  expectSound(card);
  await expect(`${JSON.stringify(renderEmbedMessage(card), null, 2)}\n`).toMatchFileSnapshot(
    `../../fixtures/golden/discord/${name}.json`,
  );
});

test.each(Object.entries(hostile))('hostile text stays text: %s', (_, card) => expectSound(card));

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

test('a reference that Discord cannot carry is an error, not another button', () => {
  const with_ = (ref: string): Card => ({ title: 'x', tone: 'plain', actions: [{ ref, label: 'Go' }] });
  expect(() => renderEmbedMessage(with_('r'.repeat(99)))).toThrow('reference of a button');
  expect(() => renderEmbedMessage(with_(''))).toThrow('reference of a button');
  expectSound(with_('r'.repeat(98)));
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

test('any card keeps every limit and shows no live markup', () => {
  fc.assert(fc.property(anyCard, expectSound), { numRuns: 150 });
});

test('any card full of one text keeps every limit', () => {
  fc.assert(
    fc.property(nasty, (text) => expectSound(cardFullOf(text))),
    { numRuns: 100 },
  );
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
