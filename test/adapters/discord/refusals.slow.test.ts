import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { PostedMessage } from '../../../src/core/chat/chat.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { cards } from '../../support/fakes/sample-cards.ts';
import { openRoom, type Room } from './server-with-bot.ts';

/** Channels, threads and messages that do not take what the bot sends. */

let room: Room;
beforeEach(async () => {
  room = await openRoom();
});
afterEach(async () => {
  expect(room.discord.violations).toEqual([]);
  await room.close();
});

const plain = (title: string): Card => ({ title, tone: 'plain' });
const busy = (title: string): Card => ({ title, tone: 'busy', actions: [{ ref: 'r1', label: 'Stop' }] });
const titles = (channel = 'ops') => room.discord.messages(channel).map((message) => message.embeds[0]?.title);
const text = () => room.discord.visibleText(room.discord.messages('ops').at(-1)!);
const STOPS = 'this card stops changing 15 minutes after the last command or click';

/** Asks for a command, and returns the message that answers it. */
async function answered(command: string, card: Card, key?: string): Promise<PostedMessage> {
  let posted: PostedMessage | undefined;
  room.desk.command = async (ask) => {
    posted = await ask.reply(card, key);
  };
  room.discord.user('alice').uses(command);
  return await room.discord.waitFor(() => posted, 'an answer');
}

describe('in a channel that the bot cannot view', () => {
  beforeEach(() => room.discord.deny('ops', 'ViewChannel'));

  test('a card says for how long it will change, changes, and says no more of it when nothing is to come', async () => {
    const posted = await answered('ct list', busy('Stopping 120'), 'card/1');
    expect(text()).toContain(STOPS);
    await room.chat.update(posted, busy('Stopping 120: step 2 of 2'));
    expect(text()).toContain('step 2 of 2');
    expect(text()).toContain(STOPS);
    await room.chat.update(posted, plain('Stopped: 120'));
    expect(titles()).toEqual(['Stopped: 120']);
    expect(text()).not.toContain(STOPS);
  });

  test('an answer that never changes says nothing of it', async () => {
    await answered('ct list', busy('5 containers'));
    expect(text()).not.toContain(STOPS);
  });

  test('after 15 minutes the reason is told, and a click makes the card change again', async () => {
    const posted = await answered('ct list', busy('Stopping 120'), 'card/1');
    room.discord.clock.advance(16 * 60_000);
    expect(await failureOf(room.chat.update(posted, busy('Step 2')))).toMatchObject({
      kind: 'refused',
      why: 'the bot cannot view the channel (Discord: Missing Access, 50001)',
      next: expect.stringContaining('give the bot View Channel'),
    });
    await room.discord.user('bob').clicks(room.discord.messages('ops')[0]!, 'Stop').acked();
    await room.discord.waitFor(() => room.desk.clicks.length === 1);
    await room.chat.update(posted, plain('Stopped: 120'));
    expect(titles()).toEqual(['Stopped: 120']);
  });

  test('an answer for all to a command that is private by default is posted all the same', async () => {
    const posted = await answered('whoami', busy('Everybody may know'), 'card/1');
    expect(titles()).toEqual(['Everybody may know']);
    await room.chat.update(posted, plain('Everybody knows'));
    expect(titles()).toEqual(['Everybody knows']);
    expect(room.discord.messages('ops', { as: room.discord.user('alice').id })).toHaveLength(1);
  });
});

test('a card goes on changing when the bot loses the channel after it was posted', async () => {
  const posted = await answered('ct list', busy('Stopping 120'), 'card/1');
  expect(text()).not.toContain(STOPS);
  room.discord.deny('ops', 'ViewChannel');
  await room.chat.update(posted, busy('Step 2'));
  expect(text()).toContain('Step 2');
  expect(text()).toContain(STOPS);
});

test('where the bot may read but not write, a second answer to a command still comes', async () => {
  room.discord.deny('ops', 'SendMessages');
  room.desk.command = async (ask) => {
    await ask.reply(plain('One'));
    await ask.reply(plain('Two'));
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'Two');
  expect(titles()).toEqual(['One', 'Two']);
});

describe('a thread', () => {
  test('that closed by itself is opened for an edit', async () => {
    const thread = room.discord.thread('night shift');
    const posted = await room.chat.post({ ...room.place, thread }, plain('Waiting'), 'card/1', false);
    room.discord.world.channels.get(thread)!.archived = true;
    await room.chat.update(posted, plain('Approved'));
    expect(titles(thread)).toEqual(['Approved']);
  });

  test('that a moderator locked takes no edit: the message stands, and cannot change', async () => {
    const thread = room.discord.thread('night shift');
    const posted = await room.chat.post({ ...room.place, thread }, plain('Waiting'), 'card/1', false);
    Object.assign(room.discord.world.channels.get(thread)!, { archived: true, locked: true });
    const why = 'the thread is closed (Discord: Thread is archived, 50083)';
    expect(await failureOf(room.chat.update(posted, plain('Approved')))).toMatchObject({ kind: 'conflict', why });
  });

  test('that is locked goes on below one message of the channel, also after a lost answer', async () => {
    const thread = room.discord.thread('night shift');
    room.discord.world.channels.get(thread)!.locked = true;
    const place = { ...room.place, thread };
    const first = await room.chat.post(place, plain('Card'), 'card/1', false);
    await room.chat.post(place, plain('Step 1'), 'step/1', false);
    await room.chat.post(place, plain('Step 2'), 'step/2', false);
    expect(titles()).toEqual(['Card']);
    expect(titles(first.message)).toEqual(['Step 1', 'Step 2']);
    room.discord.clock.advance(60 * 60_000);
    expect(await room.again().post(place, plain('Card'), 'card/1', true)).toEqual(first);
    expect(titles()).toEqual(['Card']);
  });

  test('cannot begin below a deleted message: what was to stand there begins a new one', async () => {
    const head = await room.chat.post(room.place, plain('Head'), 'card/1', false);
    room.discord.world.messages.find(({ id }) => id === head.message)!.deleted = true;
    const place = { ...room.place, thread: head.message };
    for (const n of [1, 2, 3]) await room.chat.post(place, plain(`Step ${n}`), `step/${n}`, false);
    expect(titles()).toEqual(['Step 1']);
  });

  test('that the bot may not begin leaves its details away, and never fills the channel with them', async () => {
    const head = await room.chat.post(room.place, plain('Head'), 'card/1', false);
    room.discord.deny('ops', 'CreatePublicThreads');
    const place = { ...room.place, thread: head.message };
    expect(await failureOf(room.chat.post(place, plain('Step 1'), 'step/1', false))).toMatchObject({
      kind: 'not-found',
      why: 'the bot lacks a permission in the channel (Discord: Missing Permissions, 50013)',
    });
    expect(titles()).toEqual(['Head']);
  });
});

test('a channel that holds no messages is told by its name', async () => {
  for (const [name, type, why] of [
    ['cases', 15, '#cases is a forum, where only threads can be posted'],
    ['Servers', 4, '#Servers is a category, which only holds channels'],
  ] as const) {
    const channel = room.discord.channel(name);
    room.discord.world.channels.get(channel)!.type = type;
    const failed = await failureOf(room.chat.post({ ...room.place, channel }, plain('x'), name, false));
    expect(failed).toMatchObject({ kind: 'refused', sent: 'refused', why, next: 'name a text channel in the config' });
  }
});

test('details for a thread that the bot may not write in are given up', async () => {
  const thread = room.discord.thread('night shift');
  room.discord.deny('ops', 'SendMessagesInThreads');
  const failed = await failureOf(room.chat.post({ ...room.place, thread }, plain('Step 1'), 'step/1', false));
  expect(failed).toMatchObject({ kind: 'not-found', next: expect.stringContaining('Send Messages in Threads') });
});

describe('without Read Message History', () => {
  const lost = { kind: 'http', status: 502, stored: true } as const;

  test('a message that may have been posted is not posted a second time', async () => {
    room.discord.failNext('create-message', lost, lost, lost, lost);
    await failureOf(room.chat.post(room.place, plain('once'), 'key', false));
    room.discord.deny('ops', 'ReadMessageHistory');
    // Discord knows it by its number for some minutes.
    await room.chat.post(room.place, plain('once, and newer'), 'key', true);
    expect(titles()).toEqual(['once, and newer']);
    room.discord.clock.advance(60 * 60_000);
    expect(await failureOf(room.again().post(room.place, plain('once'), 'key', true))).toMatchObject({
      kind: 'refused',
      sent: 'unknown',
      why: 'an earlier try may have posted it, and the bot may not read the messages there',
      next: 'give the bot Read Message History there',
    });
    expect(titles()).toEqual(['once, and newer']);
  });

  test('a message that surely was not posted comes, and so does the first one of a new channel', async () => {
    await room.chat.post(room.place, plain('older'), 'older', false);
    room.discord.deny('ops', 'ReadMessageHistory');
    room.discord.failNext('create-message', { kind: 'error', error: 'no' });
    await failureOf(room.chat.post(room.place, plain('later'), 'key', false));
    await room.chat.post(room.place, plain('later'), 'key', true);
    expect(titles()).toEqual(['older', 'later']);
    const fresh = { ...room.place, channel: room.discord.channel('new') };
    room.discord.deny('new', 'ReadMessageHistory');
    await room.again().post(fresh, plain('first'), 'first', true);
    expect(titles('new')).toEqual(['first']);
  });
});

describe('without Embed Links, where Discord leaves out cards without a word', () => {
  beforeEach(() => room.discord.deny('ops', 'EmbedLinks'));
  const alarm: Card = {
    title: 'Node UNREACHABLE: ovh2',
    tone: 'bad',
    lines: ['Its guests may still run.'],
    actions: [{ ref: 'a1', label: 'Acknowledge' }],
  };

  test('a card comes as text, with its buttons, and changes as text', async () => {
    const posted = await room.chat.post(room.place, alarm, 'incident/1', false);
    expect(text()).toMatch(/^Node UNREACHABLE: ovh2\nIts guests may still run\.\n.*ref \w+\n\[Acknowledge\]$/);
    await room.chat.update(posted, { ...alarm, title: 'Resolved: ovh2 is back', lines: [], actions: [] });
    expect(text()).toBe('Resolved: ovh2 is back');
    expect(room.discord.messages('ops')).toHaveLength(1);
  });

  test('a card that calls somebody does not end as their name alone', async () => {
    const nina = room.discord.user('nina').id;
    await room.chat.post(room.place, { ...alarm, mentions: [nina] }, 'incident/1', false);
    expect(text()).toContain(`<@${nina}>`);
    expect(text()).toContain('Its guests may still run.');
    expect(room.discord.messages('ops')[0]!.pings).toEqual([nina]);
  });

  test('a card is found again by its text after a lost answer, and is a card again once the bot may', async () => {
    const posted = await room.chat.post(room.place, alarm, 'incident/1', false);
    room.discord.clock.advance(60 * 60_000);
    expect(await room.again().post(room.place, alarm, 'incident/1', true)).toEqual(posted);
    room.discord.deny('ops');
    await room.chat.update(posted, alarm);
    expect(room.discord.messages('ops')).toMatchObject([{ content: '', embeds: [{ title: alarm.title }] }]);
  });
});

describe('without Attach Files, where Discord refuses the whole message', () => {
  beforeEach(() => room.discord.deny('ops', 'AttachFiles'));
  const plan: Card = {
    title: 'Recovery plan',
    tone: 'plain',
    files: [{ name: 'plan.md', type: 'text/markdown', text: '# ovh2' }],
  };

  test('a card with a picture comes with the words of it, and changes', async () => {
    const posted = await room.chat.post(room.place, cards.calendar, 'calendar', false);
    expect(text()).toContain('103 robotoff: FAILED 22 Dec to 23 Dec');
    await room.chat.update(posted, { ...cards.calendar, title: 'Newer' });
    expect(text()).toContain('103 robotoff: FAILED 22 Dec to 23 Dec');
    expect(text()).toMatch(/^Newer/);
  });

  test('a card with a file says what is missing, and has it once the bot may', async () => {
    const posted = await room.chat.post(room.place, plan, 'plan', false);
    expect(text()).toContain('plan.md is missing: the bot lacks Attach Files in this channel.');
    room.discord.deny('ops');
    await room.chat.update(posted, plan);
    expect(text()).not.toContain('missing');
    expect(room.discord.messages('ops')).toMatchObject([{ attachments: [{ name: 'plan.md' }] }]);
  });
});
