import { expect, test } from 'vitest';
import { stopNodeGuests } from '../../../adapters/simulator/cluster/shutdown.ts';
import { SITE_WORLDS } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { basculeRights } from '../../../adapters/simulator/index.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

async function openTwoNodes() {
  const site = { world: { ...SITE_WORLDS['two-nodes'](), ...basculeRights() }, speed: 0 };
  const world = await openTestWorld({
    watch: true,
    ssh: true,
    automations: [],
    simulator: site,
    cluster: { house: {} },
  });
  const { simulator, slack } = world;
  simulator.backups.addRunOfEachJob(Math.floor(world.tasks.now() / 1000) - 600);
  const jump = (seconds: number) => {
    for (const clock of [world.clock, world.tasks]) clock.passes(seconds * 1000);
  };
  const passes = async (polls: number, seconds: number) => {
    for (let poll = 0; poll < polls; poll++) {
      jump(seconds);
      simulator.replicationRound();
      await world.bot.poller.poll('off');
      await world.bot.incidents.tick();
      await world.bot.outbox.settled();
    }
  };
  const texts = (inThread: boolean) =>
    slack.world.messages
      .filter(({ channel, threadTs }) => channel === OPS && Boolean(threadTs) === inThread)
      .map((message) => slack.visibleText(message));
  const afterNextPoll = async () => {
    await passes(1, 10);
    return texts(false).join('\n');
  };
  await passes(3, 60);
  return {
    world,
    simulator,
    jump,
    passes,
    afterNextPoll,
    channel: () => texts(false),
    threads: () => texts(true).join('\n'),
  };
}

test('after each step of an outage, the newest message has the next one', async () => {
  const { world, simulator, passes, afterNextPoll, channel, threads } = await openTwoNodes();
  await simulator.unplug('pve2');
  await passes(4, 10);
  expect(channel().at(-1)).toMatch(/^🔴 pve2 is unreachable.*pvecm expected 1/s);

  simulator.world.expect(1);
  await passes(1, 5);
  expect(channel().at(-1)).toContain('recover pve2');
  await passes(4, 100);
  expect(channel().slice(1)).toEqual([
    expect.stringMatching(/^Cluster off has quorum again, without pve2/),
    expect.stringMatching(/^🔴 Node UNREACHABLE: pve2, since.*recover pve2/s),
  ]);
  expect(threads()).toContain('Expected votes LOWERED');

  await world.oscar.says('recover pve2 seen:"its mainboard is dead"');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await passes(4, 20);
  expect(channel().at(-1)).toMatch(/^✅.*node return/s);
  await simulator.plug('pve2');
  await passes(3, 40);
  await expect.poll(threads).toContain('Votes are as expected again');
  await passes(4, 100);
  expect(channel().at(-1)).toMatch(/Left to do.*\[Return pve2 to normal\]/s);
  expect(threads()).toContain('pve2 is up after its outage');

  await world.oscar.says('node return pve2');
  await world.nina.clicks('Approve');
  await expect.poll(() => world.store.requests({ states: ['running'] })).toHaveLength(1);
  await world.bot.incidents.tick();
  await world.bot.outbox.settled();
  expect(channel().at(-2)).toContain('Next: wait for request');
  expect(channel().join()).not.toContain('[Return pve2 to normal]');
  await expect.poll(afterNextPoll, { interval: 300 }).toContain('pve2 is back to normal');
  await passes(2, 60);
  expect(channel().at(-1)).toContain('pve2 is back to normal');
  expect(channel().join()).not.toMatch(/LOWERED|Votes are|still unreachable|Next: wait/);
});

test('a node that died while the bot was away may have written until it was first missed', async () => {
  const { world, simulator, jump, passes } = await openTwoNodes();
  jump(1200);
  await simulator.unplug('pve2');
  const lost = world.tasks.now() / 1000 - simulator.world.node('pve2').replication.get('101-0')!.lastSync;
  await passes(3, 30);
  simulator.world.expect(1);
  await passes(4, 150);
  await world.oscar.says('recover 101 seen:"its mainboard is dead"');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await passes(2, 40);

  const card = await world.oscar.reads('101 docker was started', 'lost up to');
  const [, ifCutOff, minutes] = /lost up to (\d+) min.*off at once, .*?lost up to (\d+) min/s.exec(card)!;
  expect(Number(ifCutOff)).toBeGreaterThan(Number(minutes));
  expect(Number(minutes)).toBeGreaterThanOrEqual(Math.floor(lost / 60));
  expect(Number(minutes)).toBeLessThan(lost / 60 + 2);

  // In a later gap, it may have returned and failed again.
  await passes(1, 3600);
  simulator.world.reassign(world.guest(102)!, 'pve1');
  await passes(2, 40);
  expect(await world.oscar.reads('101 docker was started', 'lost up to')).toMatch(/102 office.*lost up to 1 h/);
});

test('the guests of a node that does not come back from its shutdown can be started elsewhere', async () => {
  const { simulator, passes, afterNextPoll } = await openTwoNodes();
  const stopped = stopNodeGuests(simulator, 'pve2', 'shutdown');
  await passes(3, 30);
  await stopped;
  await simulator.unplug('pve2');
  simulator.world.expect(1);
  await passes(4, 300);
  await expect
    .poll(afterNextPoll, { interval: 300 })
    .toMatch(/NOT BACK.*recover pve2.*\[Start guests of pve2 elsewhere…\]/s);
});
