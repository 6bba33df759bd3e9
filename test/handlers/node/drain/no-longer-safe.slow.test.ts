import { expect, test } from 'vitest';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { approve, openNodes } from '../maintenance-world.ts';

/** The bot looks again every 15 s. */
function looksAgain(world: World, ...parts: string[]): Promise<string> {
  world.clock.passes(20_000);
  return world.oscar.reads(...parts);
}

test('when a drained node is no longer safe to switch off, its card and a new message say so', async () => {
  const world = await openNodes();
  await approve(world, 'node drain ovh2 for:4h', 'drain node ovh2');
  await world.oscar.reads('Empty, safe to switch off: ovh2');
  const showing = (title: string) => world.slack.messages(OPS).filter(({ text }) => text.includes(title)).length;
  const mustStayOn = () => showing('Must NOT go off: ovh2');

  await world.simulator.unplug('ovh4');
  await looksAgain(world, 'Must NOT go off: ovh2', 'ovh4 is unreachable');
  await world.slack.waitFor(() => mustStayOn() === 3, 'the card, its end notice and a new message to say it');
  expect(showing('Empty, safe to switch off')).toBe(0);
  await world.simulator.plug('ovh4');
  await looksAgain(world, 'Resolved: what kept ovh2 from going off');
  await world.oscar.reads('Empty, safe to switch off: ovh2');

  await world.restart();
  world.guest(110)!.node = 'ovh2';
  await looksAgain(world, 'Must NOT go off: ovh2', '110 metabase runs on ovh2');
  await world.simulator.unplug('ovh2');
  await looksAgain(world, 'Guests DOWN with ovh2', '110 metabase');
  world.guest(110)!.node = 'ovh1';
  await looksAgain(world, 'Still unreachable: ovh2');
  await world.settled();
  expect(showing('Empty, safe to switch off')).toBe(0);
});
