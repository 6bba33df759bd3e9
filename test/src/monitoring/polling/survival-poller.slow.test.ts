import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import type { WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { OPS, type World, type WorldOptions } from '../../../support/fakes/bot-world.ts';
import { finishRun, letTimePass } from '../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** Both guests of ovh2 are under HA. It takes 103 to its replica, but 104 to ovh4, while that replica is on ovh1. */
async function openSite(options: WorldOptions = {}, edit?: (spec: WorldSpec) => void): Promise<World> {
  const spec = demoWorld();
  spec.ha = ['ct:103', 'ct:104'].map((sid) => ({ sid, state: 'started' }));
  spec.haRules = [...(spec.haRules ?? []), { name: 'db', nodes: 'ovh2:2,ovh4:1', resources: 'ct:104', strict: true }];
  spec.backupJobs = spec.backupJobs?.map((job) => ({ ...job, vmid: 'all' }));
  edit?.(spec);
  const cluster = { alerts: [{ slack: OPS, mentions: ['S000ONCALL'] }] };
  const world = await openTestWorld({ automations: [], cluster, simulator: { speed: 1, world: spec }, ...options });
  world.simulator.backups.addRunOfEachJob();
  await letTimePass(world, 2);
  return world;
}

const alerts = async (world: World) =>
  (await world.store.incidents({ cluster: 'off' })).filter(({ kind }) => kind === 'ha-may-not-start');

async function verdicts(world: World) {
  const outcomes = (await world.bot.incidents.outcomes('off')).filter(({ question }) => question === 'survival');
  return Object.fromEntries(outcomes.map(({ guest, state }) => [guest?.vmid, state]));
}

test('after a power cut, the guest that was said to start runs, and the other does not', async () => {
  const world = await openSite();
  await world.oscar.reads(MONITORING_STARTED, 'HA may NOT START 104 mongodb', 'ovh4 has no replica');
  const said = await verdicts(world);
  expect(said).toMatchObject({ 103: 'good', 104: 'bad' });

  await world.simulator.unplug('ovh2');
  await letTimePass(world, 10, 0.5);

  expect(world.guest(103)).toMatchObject({ node: 'ovh3', running: true });
  expect(world.guest(104)).toMatchObject({ node: 'ovh4', running: false });
  // The outage has its own alert, and changes no verdict.
  expect(await verdicts(world)).toMatchObject({ 103: 'good', 104: 'bad' });
  expect(await alerts(world)).toMatchObject([{ state: 'open', news: [{ phase: 'opens' }] }]);
});

test('a change by Bascule that mends the guest resolves its alert with the next poll', async () => {
  const world = await openSite({ ssh: true });
  // By now, the guest is judged only hourly.
  await letTimePass(world, 70, 35);
  await world.alice.says('ha set 104 nodes:ovh2,ovh1 strict:yes');
  await world.oscar.clicks('Approve', 'HA of CT 104');
  await finishRun(world);
  await world.polls();
  expect(await alerts(world)).toMatchObject([{ state: 'resolved' }]);
});

test('an alert that waits for a first copy ends with the poll that sees it, also after an outage', async () => {
  const world = await openSite({ ssh: true });
  await world.simulator.unplug('ovh1');
  await world.polls();
  await world.simulator.plug('ovh1');
  await letTimePass(world, 1);
  await world.alice.says('replication add 104 ovh4');
  await world.alice.runsIt('104');
  await world.becomes('done');
  await world.polls();
  await letTimePass(world, 3);
  expect(await alerts(world)).toMatchObject([{ state: 'resolved' }]);
});

test('guests that come under HA later share one message, which mentions nobody', async () => {
  const world = await openSite({}, (spec) => void spec.ha?.pop());
  await letTimePass(world, 40, 10);
  const before = world.slack.world.messages.length;
  const { resources } = world.simulator.world.state.ha;
  for (const sid of ['ct:101', 'ct:102', 'ct:117']) resources.set(sid, { ...resources.get('ct:103')!, sid });
  await letTimePass(world, 20, 5);

  const posted = world.slack.world.messages.slice(before);
  expect(posted.map((one) => world.slack.visibleText(one))).toEqual([
    expect.stringContaining('HA may NOT START: 101 proxy, 102 off-query, 117 wiki'),
  ]);
  expect(JSON.stringify(posted)).not.toContain('S000ONCALL');
});

test('the first card gives each weak guest its reason, and once accepted, status names each guest once', async () => {
  const world = await openSite({}, (spec) => void spec.ha?.push({ sid: 'ct:101', state: 'started' }));
  await world.oscar.reads(MONITORING_STARTED, '104 mongodb: ovh4 has no replica');
  const [alert] = await alerts(world);
  await world.alice.says(`alert silence id:${alert?.id} reason:known`);
  await world.alice.runsIt('Run it');
  await world.becomes('done');
  await world.oscar.says('status');
  const status = await world.oscar.reads('Quorum OK', 'Expected: Failover of 104 mongodb');
  expect(status).not.toContain('Expected: HA may NOT START');
});

test('ha list does not blame a node that is up for a config that cannot be read', async () => {
  const world = await openSite({}, (spec) => void spec.ha?.pop());
  const fault = { kind: 'answer', status: 500, reason: 'broken' } as const;
  world.simulator.onRequest({ method: 'GET', path: /lxc\/103\/(config|pending)/, times: 99 }, fault);
  await world.oscar.says('ha list');
  await world.oscar.reads('protection of 1 of 1 guest UNKNOWN', 'not checked: its config cannot be read');
});

test.each([
  ['bascule@pve!operate', 'bad', 'ovh3 no longer has the replica of rootfs'],
  ['bascule@pve!watch', 'good', 'Not checked for 103 nutrition: whether its replica is still on its target'],
])('with the token %s, a guest whose nightly replica was deleted is %s', async (token, state, words) => {
  const world = await openSite({ token }, (spec) => {
    spec.ha?.pop();
    spec.replication = spec.replication?.map((job) => ({ ...job, schedule: '02:00' }));
  });
  const { volumes } = world.simulator.world;
  volumes.splice(
    volumes.findIndex(({ vmid, node }) => vmid === 103 && node === 'ovh3'),
    1,
  );
  // The next listing is due a day later, and no job has run by then.
  world.clock.passes(25 * 3600_000);
  await world.polls();
  world.clock.passes(300_000);
  await world.polls();
  expect(await verdicts(world)).toMatchObject({ 103: state });
  await world.oscar.says('ha list');
  await world.oscar.reads('HA master', words);
});

/** Only 103 is under HA, and it would start on ovh3. */
const withSoundGuest = (spec: WorldSpec) => void spec.ha?.pop();

test('a card added by hand is posted within 15 minutes, and its bridge counts only once it is applied', async () => {
  const world = await openSite({}, withSoundGuest);
  const addBridge = (node: string, isUnapplied: boolean) => {
    const state = world.simulator.world.node(node);
    state.bridges = [...state.bridges.filter(({ iface }) => iface !== 'vmbr7'), { iface: 'vmbr7', isUnapplied }];
  };
  addBridge('ovh2', false);
  for (const node of ['ovh1', 'ovh3', 'ovh4']) addBridge(node, true);
  // The worst moment is just after the config was read.
  await letTimePass(world, 8);
  expect(await verdicts(world)).toMatchObject({ 103: 'good' });

  world.guest(103)!.config['net1'] = 'name=eth1,bridge=vmbr7,ip=dhcp,type=veth';
  await letTimePass(world, 15);
  await world.oscar.reads('HA may NOT START 103', 'has no bridge vmbr7', 'apply the configuration');

  for (const node of ['ovh1', 'ovh3', 'ovh4']) addBridge(node, false);
  await letTimePass(world, 5);
  expect(await alerts(world)).toMatchObject([{ state: 'resolved' }]);
});

test('while HA is disarmed, no card has a tick for failover, and each names the way out', async () => {
  const world = await openSite({}, withSoundGuest);
  world.simulator.disarmHa('ignore');
  await letTimePass(world, 8);
  expect(await verdicts(world)).toMatchObject({ 103: 'bad', 104: 'good' });
  expect(await alerts(world)).toEqual([]);
  for (const [line, words] of [
    ['status', '1 failover AT RISK'],
    ['show 103', 'CT 103 nutrition'],
    ['replication list', 'replication jobs OK'],
    ['replication missing', 'copy on another node'],
  ] as const) {
    await world.oscar.says(line);
    await world.oscar.reads(words, 'HA is disarmed', 'arm-ha');
  }

  world.simulator.armHa();
  await letTimePass(world, 6);
  expect(await verdicts(world)).toMatchObject({ 103: 'good' });
});

test('a weak guest is judged every five minutes for an hour, and then hourly', async () => {
  const world = await openSite();
  const countChecksIn = async (minutes: number) => {
    world.simulator.requests.length = 0;
    await letTimePass(world, minutes, 5);
    return world.simulator.requests.filter(({ path }) => path === '/cluster/ha/resources').length;
  };
  expect(await countChecksIn(55)).toBe(11);
  expect(await countChecksIn(120)).toBe(2);
});
