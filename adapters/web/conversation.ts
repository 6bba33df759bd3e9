import { randomUUID } from 'node:crypto';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { Actor, ChatListener, ChatPlace, MenuEntry, PostedMessage, Reply } from '../../src/core/chat/chat.ts';
import { fail } from '../../src/core/failure.ts';
import type { PageMessages } from './messages.ts';
import { render, toShortLine, type WebCardView } from './render.ts';
import type { PressBody, SayBody } from './schema.ts';

/** The page needs only this much of a logger; pino fits. */
export interface PageLog {
  warn(details: object, message: string): void;
  error(details: object, message: string): void;
}

/** This turns what people do on the page into commands and clicks, and the bot's answers into messages. */
export interface PageConversation {
  say(say: SayBody, actor: Actor): void;
  press(press: PressBody, actor: Actor): void;
  post(place: ChatPlace, card: Card, key: string): PostedMessage;
  update(posted: PostedMessage, card: Card): void;
}

export function createPageConversation(
  messages: PageMessages,
  log: PageLog,
  listener: () => ChatListener,
  renderCard: RenderCard = render,
): PageConversation {
  const isFirstDelivery = createRepeatFilter();
  const addCard = createCardAdder(messages, renderCard);

  /** The listener promises never to throw. If it does all the same, the person still gets an answer. */
  const replyOnCrash = (work: Promise<void>, reply: Reply, delivery: string) =>
    work.catch(async (error: unknown) => {
      log.error({ err: error, delivery }, 'the desk threw');
      await reply(crashCard(delivery));
    });

  return {
    say({ id, channel, input }, actor) {
      if (!isFirstDelivery(id)) return;
      const place: ChatPlace = { platform: 'web', channel };
      const line = 'text' in input ? input.text : toCommandLine(input.command, input.options);
      const isPublic = isPublicCommand(line, listener().menu);
      const echo = messages.add({
        channel,
        from: actor.id,
        text: toShortLine(line, 2_000),
        pending: true,
        only: isPublic ? undefined : actor.id,
      });
      const markAnswered = () => {
        if (messages.find(echo.id)?.pending) messages.edit(echo.id, { pending: false });
      };
      const reply = replyTo(addCard, messages, actor, place, markAnswered);
      void replyOnCrash(listener().command({ delivery: id, actor, place, input, reply }), reply, id).finally(
        markAnswered,
      );
    },
    press({ id, channel, message, ref, answers }, actor) {
      if (!isFirstDelivery(id)) return;
      const thread = message === undefined ? undefined : messages.find(message)?.thread;
      const place = placeOf(channel, thread);
      const reply = replyTo(addCard, messages, actor, place, () => undefined);
      const click = { delivery: id, actor, place, ref, answers, reply };
      void replyOnCrash(listener().click(click), reply, id);
    },
    post(place, card, key) {
      if (card.private)
        fail('bad-input', {
          what: 'The message was not posted',
          why: 'it is for one person only, and a channel has several',
          next: 'answer that person instead',
          sent: 'no',
        });
      return addCard(place, card, key);
    },
    update({ message }, card) {
      if (messages.edit(message, { card: renderCard(card) })) return;
      fail('not-found', {
        what: 'The message was not updated',
        why: 'the page no longer has it: it keeps only the newest, and none after a restart',
        next: 'post a new message',
        sent: 'refused',
      });
    },
  };
}

type RenderCard = (card: Card) => WebCardView;
type AddCard = (place: ChatPlace, card: Card, key: string, only?: string) => PostedMessage;

function placeOf(channel: string, thread: string | undefined): ChatPlace {
  if (thread === undefined) return { platform: 'web', channel };
  return { platform: 'web', channel, thread };
}

function createCardAdder(messages: PageMessages, renderCard: RenderCard): AddCard {
  return (place, card, key, only) => {
    const added = messages.add({ channel: place.channel, thread: place.thread, only, card: renderCard(card) }, key);
    const posted: PostedMessage = { platform: 'web', channel: added.channel, message: added.id };
    if (added.thread === undefined) return posted;
    return { ...posted, thread: added.thread };
  };
}

function replyTo(
  addCard: AddCard,
  messages: PageMessages,
  actor: Actor,
  place: ChatPlace,
  markAnswered: () => void,
): Reply {
  let passingNote: string | undefined;
  return async (card, key) => {
    markAnswered();
    if (passingNote) messages.edit(passingNote, { card: undefined, isRemoved: true });
    passingNote = undefined;
    const name = key ?? randomUUID();
    if (!card.private) return addCard(place, card, name);
    // A private answer has its own keys per person: the same key may also name a message of the channel.
    const { message } = addCard(place, card, `${actor.id} ${name}`, actor.id);
    if (card.isPassing) passingNote = message;
    return undefined;
  };
}

/** The filter returns true the first time it sees an id. It remembers only the newest: a retry comes within seconds. */
function createRepeatFilter(limit = 10_000): (id: string) => boolean {
  const seen = new Set<string>();
  return (id) => {
    if (seen.has(id)) return false;
    seen.add(id);
    forgetOldest(seen, limit);
    return true;
  };
}

/** Everybody sees what was asked in the channel, unless the answer is private or we cannot tell. */
function isPublicCommand(line: string, menu: readonly MenuEntry[]): boolean {
  const words = line
    .trim()
    .replace(/^\/(?:pve\s+)?/i, '')
    .toLowerCase()
    .split(/\s+/);
  const entry = menu.find(({ name }) => name.split(' ').every((word, i) => words[i] === word));
  return entry !== undefined && !entry.private;
}

function toCommandLine(command: string, options: Readonly<Record<string, string>>): string {
  const words = Object.entries(options).map(([name, value]) => {
    const needsQuotes = /[\s"]/.test(value);
    return needsQuotes ? `${name}:${JSON.stringify(value)}` : `${name}:${value}`;
  });
  return [command, ...words].join(' ');
}

function crashCard(delivery: string): Card {
  return {
    title: 'Not finished: an error in Bascule',
    tone: 'bad',
    lines: ['It is unknown whether anything was changed.', `Next: check the log of the bot for ${delivery}`],
    private: true,
  };
}
