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
