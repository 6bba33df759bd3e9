import { afterEach, expect, test } from 'vitest';
import { demoWorld, type WorldSpec } from '../../../../adapters/simulator/index.ts';
import { OPS, openWorld, type World } from '../../../support/fakes/bot-world.ts';

/** A node's plug is pulled: poller, watch, incident, thread and the button that rescues what it still holds. */

let world: World;
afterEach(() => world?.close());

/** Two more guests on ovh2: one all on shared storage, one with its data there and its root replicated. */
function withShared(): WorldSpec {
  const demo = demoWorld('9.2');
  const both = { node: 'ovh2', onboot: true } as const;
  return {
    ...demo,
    storages: [...demo.storages, { id: 'vmstore', type: 'rbd', content: ['images', 'rootdir'], shared: true }],
    guests: [
      ...demo.guests!,
      { ...both, vmid: 105, name: 'ledger', storage: 'vmstore' },
      { ...both, vmid: 106, name: 'photos', config: { mp0: '/mnt/pve/photos,mp=/photos,shared=1,replicate=0' } },
    ],
    replication: [...demo.replication!, { id: '106-0', target: 'ovh3', schedule: '*/5' }],
    ha: [...demo.ha!, { sid: 'ct:105', state: 'started' }, { sid: 'ct:106', state: 'started' }],
    haRules: [{ ...demo.haRules![0]!, resources: 'ct:103,ct:105,ct:106' }],
  };
}

async function goesOn(seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 10) {
    world.clock.passes(10_000);
    world.tasks.passes(10_000);
    world.simulator.haRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

test('the thread unfolds in one message, tells who moved where and what was lost, and that a disabled job does not stop a failback', async () => {
  world = await openWorld({
    watch: true,
    automations: [],
    simulator: { speed: 1, world: withShared() },
    cluster: { alerts: [{ slack: OPS }] },
  });
  const { alice, oscar, vera } = world;
  world.simulator.haRound();
  await world.polls();
  await goesOn(60);
  const found = world.slack.messages(OPS).filter((one) => world.slack.visibleText(one).includes('ovh2')).length;

  await world.simulator.unplug('ovh2');
  await goesOn(10);
  await goesOn(50);
  await vera.seesAlert('node-lost', 'ovh2');
  await goesOn(120);
  const card = await vera.reads('Failover from ovh2', '103 nutrition was down', 'Next: do not start or reconnect ovh2');
  expect(card).toMatch(/103 nutrition was down at most \d min \d+ s/);
  expect(card).toMatch(/103 nutrition lost up to \d.* of changes/);
  expect(card).toContain('104 mongodb is down (no HA). Start it elsewhere');
  expect(card).toMatch(/Memory used after the failover: ovh3 .* of 64 GiB/);
  expect(card).toContain('HA will move 105 back to ovh2 when that node rejoins.');
  expect(card).toMatch(/lost changes of 103 nutrition.*replication or the HA failback will delete them/);
  expect(card).toContain('105 ledger lost only what was not yet written to shared storage vmstore');
  expect(card).toMatch(/106 photos: rootfs lost up to \d.* of changes \(.* cut off\); mp0 on shared folder/);
  const top = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === undefined);
  const thread = top.find((one) => world.slack.visibleText(one).includes('Failover from ovh2'))!;
  const ofFailover = top
    .map((one) => world.slack.visibleText(one))
    .filter((text) => text.includes('Failover from ovh2'));
  expect(ofFailover).toEqual([
    expect.anything(),
    expect.stringContaining('Do not start or reconnect ovh2. Failover from ovh2'),
  ]);
  expect(ofFailover.map((text) => text.match(/do not start or reconnect/gi)?.length)).toEqual([1, 1]);
  // The simulated replication keeps real time: whether it is late tells nothing here.
  const alerts = top.map((one) => world.slack.visibleText(one));
  expect(alerts.filter((text) => text.includes('ovh2')).length - found).toBe(3);
  const below = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === thread.ts);
  const lines = below.map((one) => world.slack.visibleText(one));
  expect(lines.filter((line) => /UNREACHABLE(?!.*fencing)/.test(line))).toEqual([]);
  expect(lines.filter((line) => line.includes('Node FENCED'))).toHaveLength(1);
  // Each guest has one line, however often its times are known better.
  expect(lines.filter((line) => line.includes('103 nutrition from ovh2 to ovh3'))).toEqual([
    expect.stringContaining('was down'),
  ]);
  await vera.says('alert list');
  await vera.reads('open problems', 'Failover from ovh2', 'alert show id:');

  await vera.clicks('Keep lost changes');
  await vera.seesRefusalOf('replication keep');
  await oscar.says('replication disable 103-0');
  await oscar.runsIt();
  await world.becomes('done', 'replication disable');
  expect(world.simulator.world.state.jobs.get('103-0')?.disable).toBeTruthy();
  await goesOn(10);
  await alice.reads('Failover from ovh2', '103 nutrition. When ovh2 rejoins, the HA failback will delete them');
  await oscar.clicks('Acknowledge', 'Failover from ovh2');
  await alice.reads('Failover from ovh2', 'Acknowledged by oscar');

  await world.simulator.plug('ovh2');
  await goesOn(60);
  // HA has taken it home, and its disk there is the one that it runs from.
  await alice.reads(
    'ovh2 is back, replication of 103 nutrition is DISABLED',
    'can no longer be recovered',
    'What is left to do is in',
  );
  await alice.reads('Left to do after the outage of ovh2', 'Next: /pve replication enable');
  expect(world.simulator.world.state.guests.get(103)?.node).toBe('ovh2');
  const after = world.slack.messages(OPS).map((one) => world.slack.visibleText(one));
  expect(after.join('\n')).not.toContain('keep them now');
});
