import { afterEach, expect, test } from 'vitest';
import { demoWorld } from '../../../../../adapters/simulator/index.ts';
import { hostStateOf } from '../../../../../adapters/simulator/systems/hosts.ts';
import { OPS, openWorld, type World } from '../../../../support/fakes/bot-world.ts';

/** A node loses its power and starts again beside the whole bot. */
let world: World;
afterEach(() => world?.close());

async function goesOn(minutes: number): Promise<void> {
  for (let passed = 0; passed < minutes; passed += 0.5) {
    world.clock.passes(30_000);
    world.tasks.passes(30_000);
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

async function rebooted(ssh: boolean, alert = {}): Promise<void> {
  world = await openWorld({
    ssh,
    automations: [],
    simulator: { speed: 1, world: { ...demoWorld('9.2'), ha: [], haRules: [] } },
    cluster: { alerts: [{ slack: OPS, ...alert }] },
  });
  await goesOn(3);
  await world.simulator.unplug('ovh2');
  await goesOn(2);
  await world.simulator.plug('ovh2');
  // The simulator starts no guest when the power comes back.
  for (const vmid of [103, 104]) world.simulator.world.state.guests.get(vmid)!.running = true;
}

const said = () => world.oscar.sees().filter((text) => /the outage of|its outage|Service FAILED/.test(text));
const alerts = async () =>
  (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => kind.startsWith('host-'));

test.each([
  [true, /All back after the outage of ovh2(?!,)/],
  [false, /All back after the outage of ovh2, as far as the API shows/],
])('all back is one message and no alert (SSH: %s)', async (ssh, words) => {
  await rebooted(ssh);
  await goesOn(4);
  expect(said()).toEqual([]);
  await goesOn(5);
  expect(said()).toEqual([expect.stringMatching(words)]);
  expect(await alerts()).toEqual([]);
});

test('a channel for what is critical does not get it', async () => {
  await rebooted(true, { severity: 'critical' });
  await goesOn(9);
  expect(said()).toEqual([]);
});

test.each([true, false])(
  'a service that did not start is posted once, and over when it runs (SSH: %s)',
  async (ssh) => {
    await rebooted(ssh);
    const host = hostStateOf(world.simulator.world, 'ovh2');
    host.failed = ['pvescheduler.service'];
    await goesOn(11);
    expect(said()).toEqual([expect.stringMatching(/NOT back after the outage of ovh2: 1 service.*pvescheduler/s)]);
    host.failed = [];
    await goesOn(3);
    expect(said()).toEqual([expect.stringContaining('Resolved: What was missing after the outage of ovh2 is back')]);
    expect(await alerts()).toEqual([]);
  },
);
