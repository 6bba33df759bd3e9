import { afterEach, beforeEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** What a lost answer and a bot that ends between two steps leave of `ct recover`. */
let world: World;
beforeEach(async () => {
  world = await openWorld({ ssh: true, simulator: { speed: 1 } });
  world.simulator.replicationRound();
  await world.simulator.unplug('ovh2');
});
afterEach(() => world.close());

async function asked(): Promise<void> {
  await world.oscar.says('ct recover 104 seen:"power is off in the panel"');
  await world.nina.clicks('Approve', 'mongodb');
}
const starts = () => world.simulator.effects.all.filter(({ kind, id }) => kind === 'start' && id === '104');
const moves = () => world.simulator.effects.all.filter(({ kind, id }) => kind === 'guest.moved' && id === '104');

test('an answer that is lost when the guest is moved: it moves once, and starts once', async () => {
  world.simulator.onSsh({ verb: 'guest.adopt', mode: 'run' }, { kind: 'lose-answer' });
  await asked();
  await world.becomes('done', 'ct recover');
  expect([moves().length, starts().length]).toEqual([1, 1]);
  expect(world.guest(104)).toMatchObject({ node: 'ovh1', running: true });
});

/** The bot dies once the guest belongs to ovh1, and before it starts there. */
async function diesBeforeTheStart(meanwhile: () => Promise<void> | void): Promise<void> {
  const { store } = world;
  const write = store.writeStep.bind(store);
  let died = false;
  store.writeStep = async (step, entries) => {
    if (died) throw new Error('the process is gone');
    await write(step, entries);
    died = step.name === 'take' && step.state === 'done';
  };
  await asked();
  await expect.poll(() => died).toBe(true);
  await world.restart(meanwhile);
}

test('its node, only cut off, is there again while the bot waits for a lost answer: the guest is not started twice', async () => {
  const { store } = world;
  const write = store.writeStep.bind(store);
  store.writeStep = async (step, entries) => {
    await write(step, entries);
    if (step.name !== 'take' || step.state !== 'done') return;
    world.clock.passes(2 * 60_000);
    world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
    await world.simulator.plug('ovh2');
  };
  await asked();
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('not done, ovh2 still runs');
  expect(starts()).toEqual([]);
  expect(world.guest(104)!.node).toBe('ovh2');
});

test('its node is back before a restarted bot goes on: the guest is given back, with its newest data', async () => {
  await diesBeforeTheStart(() => world.simulator.plug('ovh2'));
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('not done, ovh2 is back', 'Replication 104-0 stays disabled');
  expect(starts()).toEqual([]);
  expect(world.guest(104)!.node).toBe('ovh2');
});

test('its node answers before a restarted bot goes on: nothing is started', async () => {
  await diesBeforeTheStart(async () => {
    world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
    await world.simulator.plug('ovh2');
  });
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('not done, ovh2 still runs');
  expect(starts()).toEqual([]);
});

test('nobody knows what its node did while the bot was away: it is not started', async () => {
  await diesBeforeTheStart(() => world.clock.passes(10 * 60_000));
  await world.becomes('failed', 'ct recover');
  await world.oscar.reads('not done, the bot was away for 10 min', 'ovh2 may have been on meanwhile');
  expect(starts()).toEqual([]);
});

test('a bot that ends while the guest starts: the next one goes on, and nothing is done twice', async () => {
  world.tasks.hold();
  await asked();
  await expect.poll(() => world.writes(), { timeout: 10_000 }).toContain('POST /nodes/ovh1/lxc/104/status/start');
  await world.restart(() => world.tasks.release());
  await world.becomes('done', 'ct recover');
  expect([moves().length, starts().length]).toEqual([1, 1]);
  expect(world.simulator.world.state.jobs.get('104-0')?.disable).toBe(true);
});
