import { expect, test } from 'vitest';
import { goesOn, watched } from './watched-world.ts';

test('a node without quorum is not believed: another one is asked at once', async () => {
  const { world, kinds } = await watched();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 20);
  world.simulator.partition(['ovh1'], ['ovh2', 'ovh3', 'ovh4']);
  await goesOn(world, 20);
  const memory = world.bot.poller.memory('off')!;
  expect(memory.quorate).toMatchObject({ ovh1: false, ovh2: true });
  expect(kinds()).not.toContain('quorum-lost');
  expect(world.simulator.requests.at(-1)!.entry).not.toBe('ovh1');
});

test.each([
  { pause: 0, names: [102, 120], as: 'a migration' },
  { pause: 300, names: [102], as: 'a possible recovery' },
])('a move that is found with the loss of a node, after a pause of $pause s, is $as', async ({ pause, names }) => {
  const { world, news } = await watched();
  world.guest(102)!.node = 'ovh2';
  await goesOn(world, 40);
  world.guest(102)!.node = 'ovh1';
  world.guest(120)!.node = 'ovh2';
  world.simulator.partition(['ovh1', 'ovh3', 'ovh4'], ['ovh2']);
  world.clock.passes(pause * 1000);
  world.tasks.passes(pause * 1000);
  await goesOn(world, 10);
  const named = news.find(({ kind }) => kind === 'node-lost')?.guests?.map(({ vmid }) => vmid);
  expect(named?.filter((vmid) => [102, 120].includes(vmid))).toEqual(names);
});
