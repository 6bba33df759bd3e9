import { expect, test } from 'vitest';
import { QUORUM_OK } from '../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('after pvecm expected 1, monitoring and commands see the quorum, and a change runs', async () => {
  const world = await openTestWorld({ watch: true, ssh: true, automations: [] });
  await world.polls();
  const { node } = world.guest(115)!;
  for (const other of world.simulator.world.nodes.keys()) if (other !== node) await world.simulator.unplug(other);
  await world.oscar.says('start 115');
  await world.oscar.reads('The cluster has no quorum');

  world.simulator.world.expect(1);
  world.clock.passes(30_000);
  await world.polls();
  expect(world.bot.poller.nodesUp('off')).toEqual([node]);
  await world.oscar.says('quorum');
  await world.oscar.reads(QUORUM_OK, 'after pvecm expected');
  await world.oscar.says('start 115');
  await world.oscar.reads('start CT 115');
  await world.oscar.runsIt();
  await world.becomes('done');
  expect(world.guest(115)?.running).toBe(true);
});
