import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { basculeRights } from '../../../adapters/simulator/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const STEPS =
  /\n\(1\) .*pve2 is really off.*run twice.*\n\(2\) .*on pve1: .?pvecm expected 1.*\n\(3\) A new alert about pve2.*\nA reboot undoes/s;

async function passes(world: World, polls: number, seconds = 20): Promise<void> {
  for (let poll = 0; poll < polls; poll++) {
    world.clock.passes(seconds * 1000);
    world.tasks.passes(seconds * 1000);
    world.simulator.haRound();
    world.simulator.replicationRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

async function withDeadNode(ssh: boolean, afterLastPoll?: (world: World) => Promise<void>): Promise<World> {
  const simulator = { world: { ...SITE_WORLDS['two-nodes'](), ...basculeRights() }, ownAddresses: true };
  const cluster = { house: { ct: { replicateTo: ['pve1', 'pve2'] }, rules: { replication: true } } };
  const world = await openTestWorld({ watch: true, ssh, automations: [], simulator, cluster });
  world.simulator.backups.addRunOfEachJob(Math.floor(world.tasks.now() / 1000) - 600);
  await passes(world, 3, 60);
  await afterLastPoll?.(world);
  await world.simulator.unplug('pve2');
  await passes(world, 3);
  return world;
}

test('the cards lead from the death of one of two nodes to its return with empty disks', async () => {
  const world = await withDeadNode(true);
  const { oscar, nina, simulator } = world;
  expect(await oscar.reads('101 docker', '104 pihole were on pve2. Their oldest replica was')).toMatch(STEPS);
  const titles = { quorum: 'NO quorum on pve1', 'start 101': 'was not started', 'show 101': '(node unreachable)' };
  for (const [command, title] of Object.entries(titles)) {
    await oscar.says(command);
    const card = await oscar.reads(title);
    expect(card).toMatch(STEPS);
    expect(card).not.toMatch(/\bHA\b/);
  }
  expect(world.writes()).toEqual([]);

  simulator.world.expect(1);
  await passes(world, 4);
  expect(await oscar.reads('UNREACHABLE: pve2', 'Start guests of pve2 elsewhere')).toMatch(/^Next: .*recover/m);
  await oscar.says('recover 101 seen:"its mainboard is dead"');
  await nina.clicks('Approve', 'instead of pve2');
  await oscar.reads('101 docker runs on pve1');
  await passes(world, 2, 60);
  await oscar.reads('Expected votes LOWERED', 'A reboot undoes');
  await oscar.says('rules check');
  expect(await oscar.reads('may keep lost changes (101-0)')).not.toContain('101-0 is disabled');

  const { volumes } = simulator.world;
  volumes.splice(0, volumes.length, ...volumes.filter(({ node, vmid }) => node !== 'pve2' || vmid !== 101));
  await simulator.plug('pve2');
  await passes(world, 3);
  expect(await oscar.reads('Left to do', 'came back without the disks of 101')).not.toContain('are kept');
  await oscar.says('replication keep pve2');
  await oscar.reads('No lost changes');
});

test('the alerts know of the migrations between the last poll and the death of a node', async () => {
  const world = await withDeadNode(true, async ({ oscar, nina, becomes }) => {
    await oscar.says('migrate homeassistant pve2');
    await nina.clicks('Approve');
    await becomes('done');
  });
  await world.oscar.reads('NO quorum', '100 homeassistant', 'were on pve2');

  world.simulator.world.expect(1);
  await passes(world, 4);
  expect(await world.oscar.reads('UNREACHABLE: pve2', '100 homeassistant', 'Start guests of pve2')).not.toContain(
    'lost changes',
  );
});

test('with a token alone quorum comes before the lines to type, and a standby is no problem', async () => {
  const world = await withDeadNode(false);
  const { alice } = world;
  await alice.says('recover 101');
  expect(await alice.reads('qm start 101', 'Once there is quorum, start 101 elsewhere')).toMatch(STEPS);

  await alice.says('alert silence node:pve2 reason:standby');
  await alice.reads('silence node pve2', 'checks of guests are paused');
  await alice.runsIt();
  await world.becomes('done');
  await passes(world, 2, 400);
  await alice.says('alert list');
  await alice.reads('No open alerts, but checks are paused');
  await alice.says('cluster status');
  expect(await alice.reads('No quorum, as expected', 'not checked without quorum')).not.toMatch(/⚠|✅|UNKNOWN/);
});
