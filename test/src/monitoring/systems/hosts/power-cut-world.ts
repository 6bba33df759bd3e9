import { demoWorld } from '../../../../../adapters/simulator/index.ts';
import { OPS } from '../../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';

/** A node loses its power and starts again beside the whole bot. */
export async function openAfterPowerCut(ssh: boolean, alert = {}) {
  const world = await openTestWorld({
    ssh,
    automations: [],
    simulator: { speed: 1, world: { ...demoWorld(), ha: [], haRules: [] } },
    cluster: { alerts: [{ slack: OPS, ...alert }] },
  });
  async function goesOn(minutes: number): Promise<void> {
    for (let passed = 0; passed < minutes; passed += 0.5) {
      world.clock.passes(30_000);
      world.tasks.passes(30_000);
      await world.polls();
      await world.bot.incidents.tick();
    }
    await world.settled();
  }
  await goesOn(3);
  await world.simulator.unplug('ovh2');
  await goesOn(2);
  await world.simulator.plug('ovh2');
  // The simulator starts no guest when the power comes back.
  for (const vmid of [103, 104]) world.simulator.world.state.guests.get(vmid)!.running = true;
  const said = () => world.oscar.sees().filter((text) => /the outage of|its outage|Service FAILED/.test(text));
  const alerts = async () =>
    (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => kind.startsWith('host-'));

  return { world, goesOn, said, alerts };
}
