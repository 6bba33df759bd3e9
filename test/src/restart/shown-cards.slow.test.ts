import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { openRestartWorld } from './restart-world.ts';

/** The store is copied when the chat shows a card already, but the bot has not yet noted which message that is. */
const WEEK = 7 * 24 * 3_600_000;
let world: World;

function forgetAnswersToPosts(): void {
  const store = new DatabaseSync((world.config.store as { file: string }).file);
  store.exec("update messages set posted_json = null, delivered = 0, sending = 1 where key like 'card/%'");
  store.close();
}

/** This change leaves no task, so only its card can show that it has run. */
async function copyBeforeResize() {
  world = await openRestartWorld({ automations: [] });
  await world.oscar.says('ct resize 120 memory:512');
  await world.becomes('waiting');
  await world.oscar.reads('resize CT 120');
  return copyStoreOf(world);
}

async function runResize(): Promise<string[]> {
  await world.oscar.runsIt();
  await world.becomes('done');
  await world.settled();
  return world.oscar.sees();
}

async function expectRequestToBeClosedByItsCard(): Promise<void> {
  expect((await world.becomes('expired')).note).toContain('only its card shows');
  await world.settled();
  expect(world.writes()).toHaveLength(1);
}

test('a result stays on a card that the store does not know as posted, also while the chat does not answer', async () => {
  const startFromCopy = await copyBeforeResize();
  const shown = await runResize();
  const outage = Array.from({ length: 5000 }, () => ({ kind: 'http', status: 503, stored: false }) as const);
  world.slack.world.faults.next('conversations.history', ...outage);
  await startFromCopy(() => {
    forgetAnswersToPosts();
    world.tasks.passes(WEEK);
    world.clock.passes(WEEK);
  });
  expect((await world.request()).state).toBe('waiting');
  world.slack.world.faults.clear();
  await world.becomes('expired');
  await world.settled();
  expect(world.oscar.sees()).toEqual(shown);
  await expectRequestToBeClosedByItsCard();
});

test('such a card is found in a thread', async () => {
  world = await openRestartWorld({ automations: [] });
  const oscar = world.slack.user(PEOPLE.oscar.slack);
  await oscar.says('help', { channel: OPS }).acked();
  await oscar.says('ct resize 120 memory:512', { channel: OPS, threadTs: world.slack.world.messages[0]!.ts }).acked();
  expect((await world.becomes('waiting')).place.thread).toBeDefined();
  await world.oscar.reads('resize CT 120');
  const startFromCopy = await copyStoreOf(world);
  await runResize();
  await startFromCopy(forgetAnswersToPosts);
  await expectRequestToBeClosedByItsCard();
});

test('a request goes on if such a card still asks for it', async () => {
  const startFromCopy = await copyBeforeResize();
  await startFromCopy(forgetAnswersToPosts);
  expect(await runResize()).toHaveLength(1);
  expect(await world.store.auditOf('store')).toEqual([]);
});

test('such a card counts on Discord too, and gets no second one beside it', async () => {
  const discord = await openDiscord();
  discord.clock.freeze();
  world = await openRestartWorld({ automations: [], discord });
  const alice = atDiscord(discord, world)('alice');
  await world.oscar.says('ct stop 120');
  await alice.seesRequest();
  const startFromCopy = await copyStoreOf(world);
  await alice.clicks('Approve');
  await world.becomes('done');
  await world.settled();
  const shown = alice.sees();
  for (const message of world.slack.world.messages) message.deleted = true;
  await startFromCopy(forgetAnswersToPosts);
  await world.becomes('expired');
  await world.settled();
  expect(alice.sees()).toEqual(shown);
  await expectRequestToBeClosedByItsCard();
});
