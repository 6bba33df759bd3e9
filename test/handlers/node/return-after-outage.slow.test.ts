import { expect, test } from 'vitest';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

async function passes(world: World, seconds: number, { step = 60, replicates = true } = {}): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    for (const clock of [world.tasks, world.clock]) clock.passes(step * 1000);
    world.simulator.haRound();
    if (replicates) world.simulator.replicationRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.bot.outbox.settled();
}

async function runEnds(world: World): Promise<string | undefined> {
  const newest = async () => (await world.store.requests({ limit: 1 }))[0]?.state;
  const hasEnded = async () => {
    await passes(world, 6, { step: 6 });
    return !/waiting|approved|running/.test((await newest()) ?? '');
  };
  await expect.poll(hasEnded, { timeout: 100_000, interval: 200 }).toBe(true);
  await world.settled();
  return newest();
}

/** pve2 has failed, the VM 101 and the container 104 were recovered one by one, and pve2 is back. */
async function afterRecovery(): Promise<World> {
  const site = DEMO_SITES['two-nodes'];
  const world = await openTestWorld({
    ssh: true,
    simulator: { ...site.simulate('9.2'), speed: 0 },
    cluster: { ...site.cluster, alerts: [{ slack: OPS }] },
  });
  site.prepare(world.simulator);
  await passes(world, 900, { step: 300 });
  await world.simulator.unplug('pve2');
  await passes(world, 120);
  world.simulator.world.expect(1);
  await passes(world, 180);
  for (const vmid of [101, 104]) {
    await world.oscar.says(`recover ${vmid} seen:"its lights are dark and I pulled the plug"`);
    await world.nina.clicks('Approve', ` ${vmid} `);
    expect(await runEnds(world)).toBe('done');
  }
  await passes(world, 180);
  await world.simulator.plug('pve2');
  await passes(world, 180);
  return world;
}

const nodesOf = (world: World) => [101, 104].map((vmid) => world.guest(vmid)?.node);

test('one button and one approval replicate the recovered guests and move them home', async () => {
  const world = await afterRecovery();
  const left = await world.oscar.reads('Left to do after the outage of pve2');
  console.log(left);
  expect(left).toContain('only on its old disks on pve2: vm-101-disk-*');
  expect(world.oscar.sees().join()).not.toContain('Replication now runs');
  await world.oscar.says('file restore 101 /etc/hosts from:pve2:live');
  expect(await world.oscar.reads('The bot cannot read files', 'vm-101-disk-0')).not.toMatch(/clone|as a copy/);

  await world.oscar.clicks('Return pve2 to normal', 'Left to do');
  console.log(await world.nina.reads('Deletes the lost changes of 101', 'Offline while moving: 104'));
  await world.nina.clicks('Approve', 'pve2 to normal');
  const state = await runEnds(world);
  console.log(world.oscar.sees().slice(-5).join('\n----\n'));
  expect(state).toBe('done');
  await world.oscar.reads('pve2 is back to normal', '2 guests moved home');
  expect(nodesOf(world)).toEqual(['pve2', 'pve2']);
  await passes(world, 120);
  await world.oscar.reads('nothing is left to do');
  await world.oscar.says('node return pve2');
  await world.oscar.reads('Nothing was changed for pve2', 'no guests to return');
}, 200_000);
