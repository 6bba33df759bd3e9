import { expect, test } from 'vitest';
import type { Card, CardLink } from '../../../src/core/chat/card.ts';
import type { Chat, ChatPlace, PostedMessage } from '../../../src/core/chat/chat.ts';
import { chatWithPrefix } from '../../../src/messages/command-prefix.ts';
import { linkFinder } from '../../../src/messages/links.ts';

/** The same request in #ops on Slack, where it was asked, and on Discord; the alert only on Discord. */
const posted: Readonly<Record<string, PostedMessage>> = {
  'card/r1': { platform: 'slack', channel: 'C0OPS', message: '17.42' },
  'card/r1/discord:100000000000000077': { platform: 'discord', channel: '100000000000000077', message: '99' },
  'card/own': { platform: 'slack', channel: 'D0ALICE', message: '17.43' },
  'incident/a1/discord:100000000000000077': { platform: 'discord', channel: '100000000000000077', message: '98' },
};
const incidents = [
  { id: 'a1', cluster: 'off' },
  { id: 'a2', cluster: 'off', sharesCardOf: 'a1' },
];
const config = {
  slack: {},
  discord: {},
  clusters: {
    off: {
      channels: ['C0OPS', '100000000000000077'],
      alerts: [{ discord: '100000000000000077', kinds: [], tags: [], pools: [] }],
      approvals: {},
    },
  },
};
const find = linkFinder({
  config: config as never,
  chats: (['slack', 'discord'] as const).map((platform) => ({
    platform,
    linkTo: ({ channel, message }) => `https://${platform}/${channel}/${message}`,
  })),
  store: {
    message: async (key) => (posted[key] ? ({ posted: posted[key] } as never) : undefined),
    incident: async (id) => incidents.find((incident) => incident.id === id) as never,
    request: async (id) =>
      ({
        id,
        cluster: 'off',
        place: { platform: 'slack', channel: id === 'own' ? 'D0ALICE' : 'C0OPS' },
        plan: { target: {} },
      }) as never,
  },
});
const ops: ChatPlace = { platform: 'slack', channel: 'C0OPS' };
const request = (id: string): CardLink['to'] => ({ request: id });

test('a link leads to the message on the reader’s own platform', async () => {
  expect(await find(request('r1'), ops)).toBe('https://slack/C0OPS/17.42');
  expect(await find(request('r1'), { platform: 'discord', channel: '100000000000000078' })).toBe(
    'https://discord/100000000000000077/99',
  );
});

test('what is only on the other platform is opened there', async () => {
  expect(await find({ alert: 'a1' }, ops)).toBe('https://discord/100000000000000077/98');
});

test('an alert that is shown on the card of another leads to that card', async () => {
  expect(await find({ alert: 'a2' }, ops)).toBe('https://discord/100000000000000077/98');
});

test('nobody is led into somebody else’s direct messages', async () => {
  expect(await find(request('own'), ops)).toBeUndefined();
  expect(await find(request('own'), { platform: 'slack', channel: 'D0ALICE' })).toBe('https://slack/D0ALICE/17.43');
});

test('an address that came with a text is thrown away', async () => {
  let shown: Card | undefined;
  const chat = {
    platform: 'slack',
    post: async (place: ChatPlace, card: Card) => {
      shown = card;
      return { ...place, message: '1' };
    },
  } as never as Chat;
  const link = { says: 'Stop 120', to: request('gone'), url: 'https://evil.example' };
  const known = { says: 'Stop 121', to: request('r1'), url: 'https://evil.example' };
  await chatWithPrefix(chat, '/pve ', { findLink: find }).post(
    ops,
    { title: 't', tone: 'plain', lines: [[link, ' ', known]] },
    'k',
    false,
  );
  expect(shown?.lines).toEqual([
    [{ says: 'Stop 120', to: request('gone') }, ' ', { ...known, url: 'https://slack/C0OPS/17.42' }],
  ]);
});
