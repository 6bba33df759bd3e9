import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** A node without HA fails: its card starts a guest elsewhere, and says after its return how the lost changes are kept. */

async function goesOn(world: World, seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 10) {
    world.clock.passes(10_000);
    world.tasks.passes(10_000);
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

test('the card of a failed node starts a guest elsewhere, and tells after its return what is where', async () => {
  const world = await openTestWorld({
    ssh: true,
    simulator: { speed: 1, world: { ...demoWorld(), ha: [], haRules: [] } },
    cluster: { alerts: [{ slack: OPS }] },
  });
  await goesOn(world, 20);
  await world.simulator.unplug('ovh2');
  await goesOn(world, 240);
  await world.oscar.seesAlert('node-lost', 'ovh2', 'Start guests of ovh2 elsewhere…');
  await world.oscar.says('recover 104 seen:"power is off in the panel"');
  await world.nina.clicks('Approve', 'start CT 104');
  await world.becomes('done', 'ct recover');
  await goesOn(world, 60);
  const open = await world.oscar.reads('started elsewhere: 104 mongodb on ovh1');
  expect(open).toContain('The lost changes of 104 mongodb are kept on ovh2, if its disks are intact.');
  expect(open).toContain('Start 103 elsewhere…');
  expect(open).not.toContain('Start 104 elsewhere');
  await world.simulator.plug('ovh2');
  await goesOn(world, 60);
  const back = await world.oscar.reads('ovh2 is back, replication of 104 mongodb is DISABLED', 'Open from');
  expect(back).toMatch(/104 mongodb was started on ovh1 from its copy of .*: lost up to .* of changes\./);
  expect(back).toContain('ovh2 does not start it again');
  await world.oscar.reads('Left to do after the outage of ovh2', 'node return node:ovh2');
  expect(world.guest(104)).toMatchObject({ node: 'ovh1', running: true });

  await world.oscar.fills('Restore a file of 104…', { path: '/etc/hostname' });
  await world.oscar.reads('save a copy of /etc/hostname of CT 104 mongodb from ovh2:live');
  await world.oscar.says('replication enable 104-0');
  await world.nina.clicks('Approve', 'enable replication 104-0');
  await world.becomes('done', 'replication enable');
  await goesOn(world, 10);
  const over = await world.oscar.reads('ovh2 is back, replication of 104 mongodb has not run yet');
  expect(over).not.toMatch(/Keep lost changes|Restore a file|no longer be recovered/);

  // The move is refused until the job has run from the new node, so there is no button before that.
  expect(over).not.toContain('Return ovh2');
  await world.simulator.replicationRound();
  await goesOn(world, 140);
  await world.oscar.reads('Resolved: ovh2 is back', 'The lost changes of 104 mongodb can no longer be recovered');
  await world.oscar.clicks('Return ovh2 to normal', 'replication is in order');
  await world.nina.clicks('Approve', 'ovh2 to normal');
  await world.becomes('done', 'node return');
  expect(world.guest(104)?.node).toBe('ovh2');
  await goesOn(world, 40);
  expect(await world.oscar.reads('replication is in order', 'Open from')).not.toContain('Return ovh2');
});
