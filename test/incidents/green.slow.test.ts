import { afterEach, expect, test } from 'vitest';
import { haltGuest } from '../../adapters/simulator/cluster/world.ts';
import { summarizeOutcomes } from '../../src/core/alerts/outcome-text.ts';
import { MONITORING_STARTED } from '../../src/core/text/common-words.ts';
import { ClusterSummaries, summarizeCluster } from '../../src/spread/summaries.ts';
import { type FleetWorld, openFleetWorld } from '../support/fakes/fleet-world.ts';

/** Everything that may show green gives the same answer. */

let world: FleetWorld;
afterEach(() => world.close());

const COMMANDS = ['alert list', 'cluster status', 'ha list'];

async function answerTo(line: string): Promise<string> {
  const answers = () => world.alice.sees().filter((text) => !text.includes('The answer follows here'));
  const before = answers().length;
  await world.alice.says(line);
  await expect.poll(() => answers().length).toBeGreaterThan(before);
  return answers().at(-1) ?? '';
}

test('each tick says what was checked, and none is left while a guest is down or nothing is known', async () => {
  const site = { at: '2027-01-12T07:50', isTidy: true, automations: [], nights: 1, snapshots: 0 };
  world = await openFleetWorld({ ...site, clusters: ['z3'] });
  await world.startBot();
  await world.passes(12, 2);
  const checked = /^✅.*\d+ guests run\. .*have a backup from the last 26 hours/s;
  expect(world.alice.sees().find((text) => text.includes(MONITORING_STARTED))).toMatch(checked);
  expect(world.alice.sees().find((text) => text.includes('Daily report'))).toMatch(checked);
  for (const line of COMMANDS) expect(await answerTo(line)).toMatch(/^✅.*\d+ guests run\./s);

  const cluster = world.fleet.cluster('z3');
  cluster.onTask({ type: 'vzstart', id: '103100' }, { delayMs: 9e9 });
  haltGuest(cluster.world.guest(103100)!);
  await world.passes(30, 3);
  for (const line of COMMANDS) expect(await answerTo(line)).toMatch(/^[^✅].*103100/s);

  // With `spread`, the leader learns the same from the owner's summary.
  const { pulse, guests } = summarizeCluster(world.bot.poller, 'z3')!;
  const leader = new ClusterSummaries(world);
  await leader.refresh({ pulses: async () => [{ cluster: 'z3', edition: 1, pulse }], guests: async () => guests });
  const [told, own] = [leader.seen, world.bot.poller].map((side) =>
    summarizeOutcomes(side.outcomes('z3')!.all, { now: world.now(), zone: 'UTC' }),
  );
  expect(told).toEqual(own);
  expect(told).toMatchObject({ headline: '1 guest DOWN', counts: { backupAge: 26 * 3600 } });

  // The guests of a fenced node are down, as its own card says.
  await cluster.unplug('z3b', 'reset');
  await world.passes(4, 1);
  expect(await answerTo('cluster status')).toMatch(/103107 z3-g7.*: the node has failed/);
  expect((await world.hears(() => world.passes(12, 6))).messages).toEqual([]);

  await world.fleet.switchLines(false, ['z3']);
  await world.passes(1);
  expect(await answerTo('alert list')).not.toMatch(/guests run/);
}, 120_000);
