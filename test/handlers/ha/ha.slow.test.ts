import { describe, expect, test } from 'vitest';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Guests come under HA, are bound to nodes and leave again: the whole bot, by the program on the nodes and by the API. */
let world: World;

const open = async (options: WorldOptions) => {
  world = await openTestWorld({ ...options, simulator: { speed: 0 } });
};
const ha = () => world.simulator.world.state.ha;

async function approved(line: string, title: string): Promise<void> {
  await world.alice.says(line);
  await world.oscar.clicks('Approve', title);
}

describe('on Proxmox VE 9, by the program on a node', () => {
  test('a guest is put under HA as it is, where its replica is; changed; and taken out', async () => {
    await open({ ssh: true });
    await approved('ha add 104', 'mongodb under HA');
    expect(await world.alice.reads('Under HA: 104 mongodb')).toContain('ovh2 or ovh1, nowhere else');
    expect(ha().resources.get('ct:104')).toMatchObject({ state: 'started' });
    expect(ha().rules.get('home-104')).toMatchObject({ resources: 'ct:104', nodes: 'ovh2:1,ovh1:1', strict: 1 });
    await approved('ha set 104 nodes:ovh2 strict:yes failback:no', 'HA of CT 104');
    await world.alice.reads('HA changed: 104 mongodb');
    expect(ha().rules.get('home-104')).toMatchObject({ nodes: 'ovh2:1' });
    expect(ha().resources.get('ct:104')).toMatchObject({ failback: 0 });
    await approved('ha-manager remove ct:104', 'mongodb out of HA');
    await world.alice.reads('Not under HA any more: 104 mongodb');
    expect([ha().resources.has('ct:104'), ha().rules.has('home-104')]).toEqual([false, false]);
    // None of it went through the API, whose right for it would be far too wide.
    expect(world.writes()).toEqual([]);
  });

  test('after a failover HA is not told to bring a guest back over the newer data of the node that failed', async () => {
    await open({ ssh: true });
    await approved('ha add 104', 'mongodb under HA');
    await world.alice.reads('Under HA: 104 mongodb');
    // As after a failover from ovh1: the job has turned round, and copies nothing until ovh1 is back.
    Object.assign(world.simulator.world.node('ovh2').replication.get('104-0')!, { lastSync: 0 });
    const before = structuredClone(ha().rules);
    await world.alice.says('ha set 104 nodes:ovh1,ovh2');
    const refusal = await world.alice.reads('HA of CT 104 mongodb was not changed');
    expect(refusal).toContain('so that deletes what only ovh1 has');
    expect(refusal).toContain('replication run job:104-0');
    // Stopping it is no danger to that data.
    await approved('ha set 104 state:stopped', 'HA of CT 104');
    await world.alice.reads('HA changed: 104 mongodb');
    expect(ha().rules).toEqual(before);
  });
});

describe('on Proxmox VE 8, by the API where the token may', () => {
  test('the same wishes become groups', async () => {
    await open({ pve: '8.4', token: 'root@pam!root' });
    await approved('ha add 104', 'mongodb under HA');
    await world.alice.reads('Under HA: 104 mongodb');
    expect(ha().groups.get('home-104')).toMatchObject({ nodes: 'ovh2:2,ovh1:1', restricted: 1, nofailback: 0 });
    expect(ha().resources.get('ct:104')).toMatchObject({ state: 'started', group: 'home-104' });
    // Its nodes come in another order each time, which is no other plan.
    await approved('ha set 104 failback:no', 'HA of CT 104');
    expect(await world.alice.reads('HA changed: 104 mongodb')).toContain('the guest stays where it is');
    expect(ha().groups.get('home-104')).toMatchObject({ nofailback: 1 });
    await approved('ha remove 104', 'mongodb out of HA');
    await world.alice.reads('Not under HA any more: 104 mongodb');
    expect([ha().resources.has('ct:104'), ha().groups.has('home-104')]).toEqual([false, false]);
  });
});

/** CT 103 runs on ovh2 under this strict rule, and its only replica is on ovh3. */
const rule = () => world.simulator.world.state.ha.rules.get('nutrition-nodes')!;

async function openWithRule(changesOfRule = {}): Promise<void> {
  await open({ ssh: true });
  Object.assign(rule(), changesOfRule);
}

async function answerTo(line: string, title: string): Promise<string> {
  await world.alice.says(line);
  return world.alice.reads(title);
}

test('a rule that lists nodes to avoid allows the others, and is never edited', async () => {
  await openWithRule({ affinity: 'negative', nodes: 'ovh1,ovh4' });
  const before = { ...rule() };
  expect(await answerTo('ha list', 'any node except ovh1 and ovh4')).toContain('starts on ovh3');
  expect(await answerTo('ct migrate 103 ovh1', 'forbids ovh1')).toContain(
    'choose target:ovh3, or change that rule first, in Proxmox',
  );
  expect(await answerTo('ha set 103 nodes:ovh2,ovh3', 'was not changed')).toContain('lists the nodes to avoid');
  await world.alice.says('ha set 103 failback:no');
  await world.oscar.clicks('Approve', 'change HA of CT 103');
  await world.alice.reads('HA changed: 103');
  expect(rule()).toEqual(before);
  rule().nodes = 'ovh3';
  expect(await answerTo('ha list', 'any node except ovh3')).not.toContain('starts on ovh3');
});

test('a rule that is not understood gives no promise', async () => {
  await openWithRule({ affinity: 'neutral' });
  expect(await answerTo('ha list', '1 of 2 guests NOT protected, 1 unknown')).toContain(
    'does not understand "affinity"',
  );
  expect(await answerTo('ha set 103 strict:no', 'was not changed')).toContain('The guest’s nodes are not known');
  expect(await answerTo('ha set 103 failback:no', 'change HA of CT 103')).not.toContain('stays where it is');
  await answerTo('ct migrate 103 ovh3', 'HA may refuse this move or undo it');
});

test('the ha set that a refused migration offers lets it pass', async () => {
  await openWithRule();
  const offer = 'ha set vmid:103 nodes:ovh2+ovh3 strict:yes';
  expect(await answerTo('ct migrate 103 ovh3', 'prefers ovh2')).toContain(offer);
  await world.alice.says(offer);
  await world.oscar.clicks('Approve', 'change HA of CT 103');
  await world.alice.reads('HA changed: 103');
  world.simulator.switchBalancer(true);
  await answerTo('ct migrate 103 ovh3', 'load balancer may move the guest again');
  await answerTo('ha set 103 failback:no', 'load balancer may still move it');
});

test.each([
  ['freeze', 'This needs HA to act'],
  ['ignore', 'this bypasses it'],
] as const)('HA that is disarmed with %s protects nothing and gets no order', async (mode, ofShutdown) => {
  await openWithRule();
  world.simulator.disarmHa(mode);
  expect(await answerTo('ha list', 'stays down: HA is disarmed')).not.toContain('starts on');
  expect(await answerTo('ct shutdown 103', ofShutdown)).not.toMatch(/HA keeps the guest off|HA gives up/);
  expect(await answerTo('ha add 104', 'was not put under HA')).toContain('arm-ha');
  expect(await answerTo('node drain ovh2', 'ovh2 was not')).toContain('arm-ha');
  expect(await answerTo('ha set 103 nodes:ovh3,ovh2', 'was not changed')).toContain('arm-ha');
  expect(await answerTo('ha set 103 failback:no', 'change HA of CT 103')).not.toContain('arm-ha');
});
