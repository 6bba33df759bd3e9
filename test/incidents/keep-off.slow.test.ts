import { afterEach, expect, test } from 'vitest';
import { addCeph } from '../../adapters/simulator/systems/ceph.ts';
import { OPS, openWorld, type World } from '../fakes/bot-world.ts';

/** A node with Ceph disks loses power. People act in Proxmox as well as in chat, and no card contradicts another. */
let world: World;
afterEach(() => world?.close());

async function goesOn(seconds: number, step = 10): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    world.clock.passes(step * 1000);
    world.tasks.passes(step * 1000);
    world.simulator.haRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

const everything = () => world.slack.messages(OPS).map((one) => world.slack.visibleText(one));

async function answerTo(command: string): Promise<string> {
  const before = world.alice.sees().length;
  await world.alice.says(command);
  await expect.poll(() => world.alice.sees().length).toBeGreaterThan(before);
  return world.alice.sees().at(-1)!;
}

test('one order holds on every card until the changes are safe, and what is left to do stays listed', async () => {
  world = await openWorld({ ssh: true, automations: [], simulator: { speed: 1 } });
  const { simulator } = world;
  addCeph(simulator.world);
  await goesOn(170);
  await simulator.unplug('ovh2');
  await goesOn(70);
  expect(await answerTo('quorum')).toContain('do not start ovh2 yet');
  await world.alice.reads('Node UNREACHABLE: ovh2', 'If it is off, do not start it yet');

  await goesOn(160);
  await world.oscar.clicks('Start 104 elsewhere');
  await world.nina.clicks('Approve', 'start CT 104');
  await world.becomes('done', 'ct recover');
  // Ceph waits as long as a reboot may take.
  await goesOn(900, 25);
  await world.alice.reads('Ceph', 'Next: keep ovh2 OFF');
  await world.alice.reads('Failover from ovh2', '104 mongodb, recovered by hand on ovh1: lost up to');
  for (const command of [
    'quorum',
    'system show ceph',
    'system list',
    'cluster status',
    'node show ovh2',
    'recovery plan',
    'node reboot ovh2',
  ])
    expect(await answerTo(command), command).toMatch(/keep ovh2 OFF/i);
  expect((await answerTo('alert list')).split('\n').slice(0, 3).join()).toContain('Failover from ovh2');
  expect(everything().join('\n')).not.toMatch(/bring back ovh2|bring ovh2 back|check power and network of ovh2/);

  simulator.world.state.jobs.get('103-0')!.disable = true;
  await goesOn(70);
  await world.alice.reads('Failover from ovh2', 'When it starts, the HA failback deletes them');
  simulator.world.state.ha.resources.get('ct:103')!.failback = 0;
  await goesOn(20);
  await world.alice.reads('Failover from ovh2', 'ovh2 may be started now');
  await world.alice.reads('Ceph', 'Next: bring back ovh2');
  expect(everything().join('\n')).not.toMatch(/deletes the lost changes|it deletes the changes/);

  await simulator.plug('ovh2');
  await goesOn(70);
  await world.restart();
  await goesOn(20);
  await world.alice.reads('ovh2 is back, replication 103-0, 104-0 DISABLED', '104 mongodb, recovered by hand');
  expect(await answerTo('alert list')).toContain('replication of 103 nutrition, 104 mongodb is DISABLED');
  for (const job of ['103-0', '104-0']) simulator.world.state.jobs.get(job)!.disable = false;
  await simulator.replicationRound();
  await goesOn(140);
  expect(await answerTo('alert list')).toContain('HA failback of 103 nutrition is OFF');
  simulator.world.state.ha.resources.get('ct:103')!.failback = 1;
  await goesOn(90);
  expect(await answerTo('alert list')).not.toContain('ovh2');
  await world.alice.reads('Resolved: ovh2 is back after its failover');
}, 120_000);
