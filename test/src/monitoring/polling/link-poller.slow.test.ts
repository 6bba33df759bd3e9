import { expect, test } from 'vitest';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** A network cable of one node is pulled: the cluster does not notice, its next cut would. Only SSH tells. */

const asked = (world: World) =>
  world.simulator.sshCalls.filter(({ request }) => request?.['verb'] === 'quorum.facts').length;

/** Looks until the nodes were asked once more and what they said is told. */
async function looksAgain(world: World): Promise<void> {
  const before = asked(world);
  world.clock.passes(40_000);
  const looks = async () => {
    await world.polls();
    return asked(world);
  };
  await expect.poll(looks, { timeout: 20_000 }).toBeGreaterThanOrEqual(before + world.simulator.nodes.length);
  await world.settled();
}

test('a corosync link that is cut is one thread, over when it is whole; a silent SSH is none', async () => {
  const world = await openTestWorld({ ssh: true, watch: true, cluster: { alerts: [{ slack: OPS }] } });
  const { oscar, simulator, clock } = world;
  await looksAgain(world);
  // While all is well the nodes are left alone.
  const calm = asked(world);
  clock.passes(60_000);
  await world.polls();
  expect(asked(world)).toBe(calm);

  simulator.switchLink('ovh2', 1, false);
  clock.passes(300_000);
  await looksAgain(world);
  await looksAgain(world);
  await oscar.reads('Corosync link 1 DOWN at ovh2', 'Show quorum');
  simulator.switchLink('ovh2', 1, true);
  clock.passes(300_000);
  await looksAgain(world);
  await oscar.reads('Resolved: Corosync link 1 works again');

  simulator.onSsh({ verb: 'quorum.facts', times: 4 }, { kind: 'answer', stdout: 'Segmentation fault', code: 139 });
  clock.passes(300_000);
  await world.polls();
  await expect
    .poll(() => world.logged.join(''), { timeout: 20_000 })
    .toContain('the Corosync links of a node could not be read');
  await world.settled();
  const open = await world.store.incidents({ states: ['open'] });
  expect(open.filter(({ kind }) => kind.startsWith('link-'))).toEqual([]);
});
