import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { awaitedLater } from '../awaited-later.ts';
import { startDiscord } from '../platforms/discord.ts';
import type { World } from './bot-world.ts';
import { atDiscord } from './discord-people.ts';
import { QUIET_ROUNDS } from './standstill.ts';
import { openTestWorld } from './test-world.ts';

let world: World;
beforeEach(async () => {
  world = await openTestWorld();
});

/** Resolves when the bot has been through more of its rounds than a verdict takes. */
async function roundsPass(): Promise<void> {
  const { schedules } = world.bot;
  const tick = schedules.tick;
  let rounds = 0;
  schedules.tick = () => {
    rounds += 1;
    tick();
  };
  await world.slack.waitFor(() => rounds > QUIET_ROUNDS + 2);
}

test('a wait for a request gives up when the line was refused, and shows the refusal', async () => {
  await world.vera.says('ct stop 120');
  await expect(world.vera.seesRequest('stop CT 120')).rejects.toThrow(/no request was made.*ct stop/s);
});

test('waits for a refusal and for the button of a request give up when the line got another answer', async () => {
  await world.oscar.says('ct stop 999');
  await expect(world.oscar.seesRefusal()).rejects.toThrow(/no request was made.*999/s);
  await expect(world.oscar.runsIt()).rejects.toThrow(/no request was made.*999/s);
});

test('waits for other words, for an alert and on Discord give up, also while a request waits for people', async () => {
  await world.close();
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  world = await openTestWorld({ discord, watch: true });
  await world.polls();
  await world.oscar.says('ct stop 120');
  const alice = atDiscord(discord, world)('alice');
  const waits = [world.alice.reads('CT 121'), world.alice.seesAlert('node-lost', 'ovh2'), alice.seesRefusal()];
  await Promise.all(waits.map((wait) => expect(wait).rejects.toThrow(/\(ct stop\), is waiting/)));
});

test('a wait for a state gives up when the request has ended otherwise', async () => {
  await world.oscar.says('ct stop 120');
  await world.oscar.cancels();
  await expect(world.becomes('done')).rejects.toThrow(/\(ct stop\), is withdrawn/);
});

test('a wait goes on while a line is being answered or a run is under way, however long that takes', async () => {
  await world.oscar.says('ct stop 120');
  await world.oscar.cancels();
  await world.becomes('withdrawn');

  const { store } = world;
  const create = store.createRequest.bind(store);
  store.createRequest = (request) => roundsPass().then(() => create(request));
  world.tasks.hold();
  await world.oscar.says('ct start 115');
  const done = awaitedLater(world.becomes('done'));
  await world.oscar.runsIt();
  await world.becomes('running');
  await roundsPass();
  world.tasks.release();
  expect((await done).command).toBe('ct start');
});
