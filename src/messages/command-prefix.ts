import type { Card, Text } from '../core/card.ts';
import type { Chat, Place, Reply } from '../core/chat.ts';
import { PLATFORM_IDS, PLATFORMS } from '../core/platforms.ts';
import { withWords } from '../core/text/said.ts';
import { type FindLink, withLinks } from './links.ts';

/**
 * Texts name commands as `{root}ct list`. What people type before it differs by platform, and most texts are written
 * where nobody knows yet who will read them, so it is put in where a card leaves the bot.
 */
export const withRoot = (text: string, root: string): string => text.replaceAll('{root}', root);

/** What a person is called by whose id a text names them. */
type NameOf = (id: string) => string;

/** Ids of people who are not listed in the config; in a command (`person:slack:U0…`) they have to stay. */
const ACCOUNTS = PLATFORM_IDS.map((platform) => `${platform}:${PLATFORMS[platform].accountId.source}`);
const PERSON_ID = new RegExp(`(?<![\\w:(])(?:${ACCOUNTS.join('|')})`, 'g');
const mayName = (text: string): boolean => text.includes(':');

/** Not in code: it holds what stands in files. */
function cardWithPrefix(card: Card, root: string, nameOf: NameOf): Card {
  const { details, facts, footer, lines, progress, table, title } = card;
  const named = (text: string) => (mayName(text) ? text.replace(PERSON_ID, (id) => nameOf(id)) : text);
  const fill = (text: string) => named(withRoot(text, root));
  const fillText = (text: Text) => withWords(text, fill);
  return {
    ...card,
    ...(table
      ? { table: { ...table, rows: table.rows.map((row) => (row.some(mayName) ? row.map(named) : row)) } }
      : {}),
    title: fill(title),
    ...(lines ? { lines: lines.map(fillText) } : {}),
    ...(facts ? { facts: facts.map(({ label, value }) => ({ label, value: fillText(value) })) } : {}),
    ...(progress ? { progress: { ...progress, says: fill(progress.says) } } : {}),
    ...(details ? { details: details.map(fillText) } : {}),
    ...(footer === undefined ? {} : { footer: fill(footer) }),
  };
}

/** The chat, with its own root command, the names of people and the addresses of messages in every card. */
export function chatWithPrefix(
  chat: Chat,
  root: string,
  nameOf: NameOf = (id) => id,
  find: FindLink = async () => undefined,
): Chat {
  const ready = (card: Card, reader: Pick<Place, 'platform' | 'channel'>) =>
    withLinks(cardWithPrefix(card, root, nameOf), reader, find);
  const replying = <T extends { readonly place: Place; readonly reply: Reply }>(ask: T): T => ({
    ...ask,
    reply: async (card: Card, key?: string) => ask.reply(await ready(card, ask.place), key),
  });
  return {
    platform: chat.platform,
    start: (desk) =>
      chat.start({
        menu: desk.menu,
        command: (ask) => desk.command(replying(ask)),
        click: (click) => desk.click(replying(click)),
        prompt: (press) => desk.prompt(press),
        form: (text, who) => desk.form(text, who),
        check: async (filled) =>
          Object.fromEntries(
            Object.entries(await desk.check(filled)).map(([name, text]) => [name, withRoot(text, root)]),
          ),
        complete: (query) => desk.complete(query),
        home: async (actor) => {
          const reader = { platform: chat.platform, channel: 'home' };
          return Promise.all((await desk.home(actor)).map((card) => ready(card, reader)));
        },
      }),
    post: async (place, card, key, perhaps) => chat.post(place, await ready(card, place), key, perhaps),
    update: async (posted, card) => chat.update(posted, await ready(card, posted)),
    linkTo: (posted) => chat.linkTo?.(posted),
    groupsOf: (userId, groups) => chat.groupsOf(userId, groups),
    lastGroupsOf: (userId, groups) => chat.lastGroupsOf(userId, groups),
    ended: () => chat.ended?.(),
    stop: () => chat.stop(),
  };
}
