import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** CT 103 runs on ovh2 under a strict rule, and its only replica is on ovh3. */
let world: World;
afterEach(() => world?.close());

const rule = () => world.simulator.world.state.ha.rules.get('nutrition-nodes')!;

async function open(changesOfRule = {}): Promise<void> {
  world = await openWorld({ ssh: true, simulator: { speed: 0 } });
  Object.assign(rule(), changesOfRule);
}

async function answerTo(line: string, title: string): Promise<string> {
  await world.alice.says(line);
  return world.alice.reads(title);
}

test('a rule that lists nodes to avoid allows the others, and is never edited', async () => {
  await open({ affinity: 'negative', nodes: 'ovh1,ovh4' });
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
  await open({ affinity: 'neutral' });
  expect(await answerTo('ha list', '1 of 2 guests NOT protected, 1 unknown')).toContain(
    'does not understand "affinity"',
  );
  expect(await answerTo('ha set 103 strict:no', 'was not changed')).toContain('The guest’s nodes are not known');
  expect(await answerTo('ha set 103 failback:no', 'change HA of CT 103')).not.toContain('stays where it is');
  await answerTo('ct migrate 103 ovh3', 'HA may refuse this move or undo it');
});

test('the ha set that a refused migration offers lets it pass', async () => {
  await open();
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
  await open();
  world.simulator.disarmHa(mode);
  expect(await answerTo('ha list', 'stays down: HA is disarmed')).not.toContain('starts on');
  expect(await answerTo('ct shutdown 103', ofShutdown)).not.toMatch(/HA keeps the guest off|HA gives up/);
  expect(await answerTo('ha add 104', 'was not put under HA')).toContain('arm-ha');
  expect(await answerTo('node drain ovh2', 'ovh2 was not')).toContain('arm-ha');
  expect(await answerTo('ha set 103 nodes:ovh3,ovh2', 'was not changed')).toContain('arm-ha');
  expect(await answerTo('ha set 103 failback:no', 'change HA of CT 103')).not.toContain('arm-ha');
});
