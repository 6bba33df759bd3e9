import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../adapters/discord/render.ts';
import { renderCard } from '../../../adapters/slack/render.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Chat, ChatPlace, PostedMessage } from '../../../src/core/chat/chat.ts';
import { asCode } from '../../../src/core/text/card-text.ts';
import { chatWithPrefix } from '../../../src/messages/command-prefix.ts';
import { marked } from './marked-commands.ts';

test('a stored note in a table gets the prefix of its command, and other cells stay as they are', () => {
  const table = { columns: ['Message'], rows: [['Next: {root}ha list']] };
  expect(marked({ table, isUntyped: true }, '/pve ').table?.rows).toEqual([['Next: /pve ha list']]);
  expect(marked({ table }, '/pve ').table).toEqual(table);
});

test('a hint stands beside the footer, where it could not be code', () => {
  const line = '/pve file show 103 from:__replicate_103-0_1__';
  const card = marked({ footer: 'r1 · off', hints: [asCode(line)] }, '/pve ');
  expect(renderCard(card).blocks.slice(1)).toMatchObject([
    { type: 'context', elements: [{ text: 'r1 · off' }] },
    { type: 'rich_text', elements: [{ elements: [{ text: line, style: { code: true } }] }] },
  ]);
  expect(renderEmbedMessage(card).embeds).toMatchObject([
    { description: `-# \`${line}\``, footer: { text: 'r1 · off' } },
  ]);
});

const place: ChatPlace = { platform: 'slack', channel: 'C1' };
const names: Readonly<Record<string, string>> = { 'slack:U0NINA': 'nina', 'discord:42': 'vera' };

const known = {
  nameOf: (id: string) => names[id] ?? id,
  handleOf: (id: string) => `${names[id]}#tag`,
  learnName: async () => undefined,
};

/** What reaches the platform of a card. */
async function posted(card: Card): Promise<Card | undefined> {
  let shown: Card | undefined;
  const post = async (_: ChatPlace, made: Card): Promise<PostedMessage> => {
    shown = made;
    return { ...place, message: '1' };
  };
  await chatWithPrefix({ platform: 'slack', post } as never as Chat, '/pve ', { names: () => known }).post(
    place,
    card,
    'k',
    false,
  );
  return shown;
}

test('no card shows a number for a person whose name is known', async () => {
  const card: Card = {
    title: 'WRONG CODES from the account of slack:U0NINA',
    tone: 'bad',
    lines: ['Next: call slack:U0NINA, do not ask in chat.', 'Asked for by discord:42'],
    facts: [{ label: 'Asked by', value: 'slack:U0NINA on slack' }],
    table: { columns: ['who'], rows: [['slack:U0NINA (github nina)']] },
    actions: [{ ref: 'r', label: 'Remove slack:U0NINA' }],
    footer: 'asked by slack:U0NINA.',
  };
  const shown = JSON.stringify(await posted(card));
  expect(shown).not.toContain('U0NINA');
  expect(shown).toContain('call nina, do not ask in chat');
  expect(shown).toContain('Asked for by vera');
});

test('commands to type get handles, and places and code keep the ids', async () => {
  const lines = ['Next: {root}ct create person:slack:U0NINA,discord:42', 'slack:C000OPS: posted'];
  expect(await posted({ title: 't', tone: 'plain', lines, code: ['slack:U0NINA'] })).toMatchObject({
    lines: ['Next: /pve ct create person:nina#tag,vera#tag', 'slack:C000OPS: posted'],
    code: ['slack:U0NINA'],
  });
});
