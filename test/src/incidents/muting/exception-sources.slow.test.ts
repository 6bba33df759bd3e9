import { afterEach, expect, test, vi } from 'vitest';
import { summarizeCluster } from '../../../../src/spread/summaries.ts';
import { type FleetWorld, openFleetWorld } from '../../../support/fakes/fleet-world.ts';

let world: FleetWorld;
afterEach(() => world.close());

type Site = 's1' | 'z1' | 'z3';

async function start(cluster: Site) {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.25 };
  world = await openFleetWorld({ ...site, clusters: [cluster], config: { policy: { preset: 'solo' } } });
  await world.startBot();
  await world.passes(8, 4);
  return world.fleet.cluster(cluster);
}

async function shutDown(cluster: Site, node: string) {
  const simulator = await start(cluster);
  const done = simulator.shutDown(node, 'shutdown');
  while (simulator.world.node(node).powered) await world.passes(0.25, 0.25);
  await done;
  return simulator;
}

const pagesWithin = async (minutes: number, step: number) =>
  (await world.hears(() => world.passes(minutes, step))).pages.filter(({ state }) => state === 'alerting');

test.each([
  ['s1', 's1a', 'NO ANSWER'],
  ['z1', 'z1b', 'quorum'],
  ['z3', 'z3a', '103103 z3-g3 DOWN'],
] as const)(
  'on %s a node that was shut down pages after 15 minutes, also across a restart',
  async (cluster, node, title) => {
    await shutDown(cluster, node);
    expect(await pagesWithin(6, 1)).toEqual([]);
    await world.stopBot();
    await world.startBot();
    expect(await pagesWithin(6, 2)).toEqual([]);
    // With `spread`, the leader learns it from the owner's summary.
    expect(summarizeCluster(world.bot.poller, cluster)?.pulse).toContain('shutDownAt');
    expect(await pagesWithin(4, 2)).toMatchObject([{ title: expect.stringContaining(title) }]);
  },
);

test('a power cut just after a reboot pages without that delay', async () => {
  const simulator = await shutDown('z1', 'z1b');
  await world.passes(2);
  await simulator.plug('z1b');
  await world.passes(4);
  await world.alice.says('alert list');
  await world.alice.reads('z1b is back after a clean shutdown', 'This exception ends automatically');
  await simulator.unplug('z1b');
  expect(await pagesWithin(3, 1)).toHaveLength(1);
});

test('an overdue single host is said to be shut down, and its card asks for nothing once that is expected', async () => {
  await shutDown('s1', 's1a');
  await world.passes(18, 3);
  const card = () => world.alice.sees().find((text) => /NO ANSWER.*Alert \w+ · cluster/s.test(text));
  expect(card()).toMatch(/Shut down cleanly, and not back yet: s1a.*Next: switch s1a on.*Acknowledge/s);
  await world.alice.says('alert silence node:s1a reason:"holidays"');
  await world.alice.runsIt();
  await vi.waitFor(async () => expect(await world.bot.incidents.silences('s1')).toHaveLength(1), 20_000);
  await world.passes(2);
  expect(card()).toContain('holidays');
  expect(card()).not.toMatch(/Next:|Acknowledge|Snooze/);
});

test('the bot’s own shutdown has its 15 minutes although no poll saw it', async () => {
  const simulator = await start('s1');
  await world.alice.says('node shutdown s1a down:yes');
  await world.alice.confirms('s1a');
  const polls = vi.spyOn(world.bot.poller, 'poll').mockResolvedValue(undefined);
  const [request] = await world.store.requests({});
  await vi.waitFor(async () => expect((await world.store.steps(request!.id)).at(-1)?.sent).toBe(1), 20_000);
  while (simulator.world.node('s1a').powered) await world.passes(0.05, 0.05);
  polls.mockRestore();
  expect(await pagesWithin(3, 3)).toEqual([]);
  expect(summarizeCluster(world.bot.poller, 's1')?.pulse).not.toContain('shutDownAt');
  expect(await pagesWithin(8, 2)).toEqual([]);
  expect(await pagesWithin(6, 2)).toHaveLength(1);
});

test('an empty node that is on only at night mentions nobody', async () => {
  const simulator = await start('z3');
  const { guests, jobs, ha } = simulator.world.state;
  for (const settings of [jobs, ha.rules]) settings.clear();
  for (const id of ha.resources.keys()) if (String(id).endsWith('103102')) ha.resources.delete(id);
  for (const guest of guests.values()) if (guest.node === 'z3c') guest.node = 'z3a';
  await world.passes(20, 10);
  const { messages, replies, pages } = await world.hears(async () => {
    const done = simulator.shutDown('z3c', 'shutdown');
    await world.passes(4);
    await done;
    await world.passes(120, 40);
    await simulator.plug('z3c');
    await world.passes(20, 5);
  });
  expect(messages).not.toEqual([]);
  expect([...[...messages, ...replies].filter(({ calls }) => calls).map(({ text }) => text), ...pages]).toEqual([]);
});
