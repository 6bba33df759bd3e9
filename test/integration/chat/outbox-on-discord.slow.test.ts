import { afterEach, beforeEach, expect, test } from 'vitest';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { makeLog } from '../../../src/core/log.ts';
import { Outbox } from '../../../src/messages/outbox.ts';
import { openRoom, type Room } from '../../adapters/discord/server-with-bot.ts';

/** Messages that must arrive, on a Discord where people delete, lock and forbid: what stands there in the end. */

let room: Room;
let store: SqlStore;
let outbox: Outbox;
beforeEach(async () => {
  room = await openRoom();
  store = await openStore({ file: ':memory:' });
  outbox = new Outbox({ store, chats: [room.chat], clock: systemClock, log: makeLog('silent') });
});
afterEach(async () => {
  outbox.stop();
  await outbox.settled();
  await store.close();
});

const waiting = (title: string): Card => ({ title, tone: 'warning', actions: [{ ref: 'r1', label: 'Approve' }] });
const over = (title: string): Card => ({ title, tone: 'good' });

async function show(key: string, card: Card, thread?: string): Promise<void> {
  await outbox.show(key, { ...room.place, ...(thread && { thread }) }, card);
  await outbox.settled();
}

function removeLast(): void {
  const last = room.discord.messages('ops').at(-1)!;
  room.discord.world.messages.find(({ id }) => id === last.id)!.deleted = true;
}

test('a deleted card comes back once while somebody is needed, and not when it is over', async () => {
  await show('card/1', waiting('Approval needed'));
  removeLast();
  await show('card/1', waiting('1 of 2 approvals'));
  expect(room.titles()).toEqual(['1 of 2 approvals']);
  removeLast();
  await show('card/1', over('Stopped: 120'));
  expect(room.titles()).toEqual([]);
  expect(await outbox.status()).toEqual(['undelivered messages: 0', 'dead letters: 0']);
});

test('a card in a thread that was locked goes on in the channel', async () => {
  const thread = room.discord.thread('night shift');
  await show('card/1', waiting('Approval needed'), thread);
  Object.assign(room.discord.world.channels.get(thread)!, { archived: true, locked: true });
  await show('card/1', waiting('1 of 2 approvals'), thread);
  expect(room.titles(thread)).toEqual(['Approval needed']);
  expect(room.titles()).toEqual(['1 of 2 approvals']);
});

test('details that no thread takes are given up, and nothing waits for them', async () => {
  await show('card/1', waiting('Running'));
  room.discord.deny('ops', 'CreatePublicThreads');
  await show('step/1', over('Step 1'), room.discord.messages('ops')[0]!.id);
  expect(room.titles()).toEqual(['Running']);
  expect(await outbox.status()).toEqual(['undelivered messages: 0', 'dead letters: 0']);
});

test('a person hears why an alert did not reach a forum', async () => {
  const forum = room.discord.channel('cases');
  room.discord.world.channels.get(forum)!.type = 15;
  await outbox.show('alert/1', { ...room.place, channel: forum }, waiting('Node UNREACHABLE: ovh2'));
  expect(await outbox.firstTryResult('alert/1')).toEqual({
    why: '#cases is a forum, where only threads can be posted',
  });
});
