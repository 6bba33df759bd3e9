import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('nobody opens the form of somebody else, nor one that is too old', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  await oscar.says('ct create hostname:notes node:ovh1 memory:lots');
  await oscar.reads('[Correct it…]');
  const [ref] = /again\.[a-z0-9]+/.exec(JSON.stringify(oscar.screen('Correct it…').blocks)) ?? [''];
  const as = (id: string) => ({
    actor: { platform: 'slack', id, name: id } as const,
    place: { platform: 'slack', channel: 'C000OPS' } as const,
    ref,
  });
  expect((await world.bot.receiver.prompt(as('U000OSCAR')))?.fields[0]).toMatchObject({
    name: 'memory',
    value: 'lots',
  });
  expect(await world.bot.receiver.prompt(as('U0000NINA'))).toBeUndefined();
  world.clock.passes(61 * 60_000);
  expect(await world.bot.receiver.prompt(as('U000OSCAR'))).toBeUndefined();
});
