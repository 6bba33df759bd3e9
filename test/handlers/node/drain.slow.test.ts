import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import { noRecords, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, job, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { OPS, openWorld, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { device } from '../cluster/quorum/memberships.ts';
import { approve, openNodes } from './maintenance-world.ts';

describe('emptying a node and bringing everybody home', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld({ ssh: true, simulator: { speed: 1000 } });
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());
  const where = (...vmids: number[]) => vmids.map((vmid) => world.guest(vmid)?.node);

  test('the guests that are interrupted are a danger, and the details say where each goes', async () => {
    await world.oscar.says('node drain ovh1');
    const plan = await world.oscar.seesRequest('drain node ovh1');
    expect(plan).toMatch(
      new RegExp(
        String.raw`⚠️ Offline.*102 off-query.*101 proxy.*117 wiki.*\[${CANCEL_REQUEST}\]\n.*102 off-query: .*\n101 proxy: `,
        's',
      ),
    );
    expect(plan).toMatch(/117 wiki: .*\n201 docker-prod: to ovh2, keeps running/);
    await world.oscar.cancels('drain node ovh1');
  });

  test('node drain moves each guest to its disks, and then says that the node is safe to switch off', async () => {
    const plan = await approve(world, 'node drain ovh2 for:4h', 'drain node ovh2');
    expect(plan).toContain('to ovh1, down for about 20 s: its replica is there (104-0)');
    expect(plan).toContain('to ovh3, down for about 20 s: HA prefers it next, and moves it back when ovh2 returns');
    const card = await world.oscar.reads('Empty, safe to switch off: ovh2');
    expect(card).toContain('node return ovh2');
    expect(card).toContain('104 mongodb: now on ovh1');
    expect(card).toContain('103 nutrition: moved by HA');
    expect(where(103, 104)).toEqual(['ovh3', 'ovh1']);
    expect([world.guest(103)!.running, world.guest(104)!.running]).toEqual([true, true]);
    expect(world.simulator.world.state.ha.manager.nodeStatus['ovh2']).toBe('maintenance');
  });

  test('a drain is refused while another node is drained', async () => {
    await world.oscar.says('node drain ovh1');
    expect(await world.oscar.reads('ovh1 was not drained')).toContain('ovh2 is in maintenance');
  });

  test('node return brings the guests back, and the node takes new ones', async () => {
    // Hours later its button still holds.
    world.clock.passes(5 * 3_600_000);
    await world.oscar.clicks('Return ovh2', 'Empty, safe to switch off');
    expect(await world.oscar.seesRequest('return node ovh2')).toContain('moves back from ovh1');
    await world.nina.reads('return node ovh2', 'while they move: ', '103 nutrition', '104 mongodb');
    await world.nina.clicks('Approve', 'return node ovh2');
    await world.oscar.reads('Returned: ovh2 takes guests again', '1 guest moved back');
    const before = await world.oscar.reads('In use again: ovh2, which was drained before');
    expect(before).toContain('before it goes off, /pve node drain ovh2');
    const [edited] = world.slack.messages(OPS).filter(({ text }) => text.includes('In use again'));
    expect(edited!.blocks!.length).toBeGreaterThan(0);
    expect(world.slack.visibleText(edited!)).not.toMatch(/^\[/m);
    await world.slack.waitFor(() => where(103, 104).every((node) => node === 'ovh2'), 'both to be home');
  });
});

describe('a plan to empty a node', () => {
  test('names the guests whose copies grow old meanwhile, and waits for whoever else empties a node', async () => {
    const { observations, locks } = await planOf('node drain', { node: 'ovh3', down: 'yes' }, fourNodes());
    expect(observations).toContainEqual({
      label: 'Not replicated meanwhile',
      value: '103 robotoff',
      stands: 'among-dangers',
    });
    expect(locks).toContain('nodes/off');
  });

  test('warns on two nodes without a QDevice, and is refused there with HA', async () => {
    const world = fourNodes();
    world.nodes = world.nodes.slice(0, 2);
    expect((await planOf('node drain', { node: 'ovh1' }, world)).risks.map(({ code }) => code)).toContain('quorum');
    world.services = [{ sid: 'ct:117', node: 'ovh2', state: 'started', requested: 'started' }];
    world.nodes[0] = { ...world.nodes[0]!, hastate: 'maintenance' };
    const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
    expect(refusal.why).toBe('Without ovh1 the cluster has no quorum: 1 of 2 needed votes');
    expect(refusal.next).toBe('add a node or a QDevice first');
    world.membership = { expected: 3, present: 3, needed: 2, ...device(true) };
    expect((await planOf('node drain', { node: 'ovh1' }, world)).title).toBe('Drain node ovh1');
  });

  test('silences only the alert that the drained node is unreachable, as long as for: or until: says', async () => {
    const { intent, steps } = await planOf('node drain', { node: 'ovh1', until: '2026-12-31 18:00' }, fourNodes());
    expect(intent['quiet']).toBe('until Thu 31 Dec 18:00');
    const { call } = steps.find(({ name }) => name === 'quiet')!;
    expect(call).toMatchObject({ value: { node: 'ovh1', kind: 'node-lost', until: '20261231T170000Z' } });
    const forHours = await planOf('node drain', { node: 'ovh1', for: '4h' }, fourNodes());
    expect(forHours.steps.at(-1)?.call).toMatchObject({ value: { kind: 'node-lost', until: '{until:14400}' } });
    const both = { node: 'ovh1', until: '18:00', for: '4h' };
    expect((await refusalOf('node drain', both, fourNodes())).why).toBe('for: and until: both say when it ends');
    const past = await refusalOf('node drain', { node: 'ovh1', until: '2020-01-01 18:00' }, fourNodes());
    expect(past.why).toContain('2020-01-01 18:00');
  });

  test('is refused while another node is down', async () => {
    const world = withNodesOff(fourNodes(), 'ovh4');
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toBe('ovh4 is unreachable');
  });

  test('is refused while Ceph lacks copies, or needs its monitor', async () => {
    const world = fourNodes();
    world.ceph = { whole: false, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toContain('Ceph is currently missing copies');
    world.ceph = { whole: true, agreeing: ['ovh1', 'ovh2'], monitors: 3, disksOn: [], pools: [] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toContain('only 1 of 3 monitors');
    const whole = { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: ['ovh1', 'ovh2'] };
    world.ceph = { ...whole, pools: [{ name: 'vms', size: 2, needed: 2, spread: true }] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toBe(
      'Without the disks of ovh1, Ceph pool vms stops: it needs 2 of 2 copies',
    );
    expect((await planOf('node drain', { node: 'ovh3' }, world)).title).toBe('Drain node ovh3');
  });

  test('names a guest that cannot move, and shuts it down for the drain only with down:yes', async () => {
    const world = fourNodes();
    const bind = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
    world.guests[0] = { ...world.guests[0]!, volumes: [bind] };
    world.jobs = [job('103-0', 'ovh1', 'ovh3')];
    const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
    expect(refusal.why).toContain('103 robotoff cannot move. ovh3: mp0 is /mnt/nas of ovh1');
    expect(refusal.next).toContain('down:yes');
    const plan = await planOf('node drain', { node: 'ovh1', down: 'yes' }, world);
    expect(plan.risks.map(({ says }) => says).join()).toContain(
      'These guests will be offline until the node returns: 103 robotoff (ovh3: mp0 is /mnt/nas',
    );
    expect(plan.steps.map(({ name }) => name)).toEqual(['move-110', 'shutdown-103', 'check']);
  });

  test('of many guests names only the latest moves in each step', async () => {
    const world = fourNodes();
    world.jobs = [];
    const small = { ...world.guests[0]!, node: 'ovh1', volumes: [] };
    world.guests = Array.from({ length: 40 }, (_, index) => ({ ...small, vmid: 300 + index }));
    const moves = (await planOf('node drain', { node: 'ovh1' }, world)).steps.slice(0, 40);
    expect(moves.at(-1)?.needs).toEqual(moves.slice(14, 39).map(({ name }) => name));
  });
});

test.each(['node drain', 'node return', 'node reboot', 'node update'])(
  'while the result of a run is unknown, %s names it, and asks for run cancel',
  async (command) => {
    const world = fourNodes();
    const plan = await planOf('node drain', { node: 'ovh1' }, world);
    const unclear = { id: 'r-7', state: 'in-doubt', cluster: 'off', plan } as unknown as RequestRecord;
    const records = { ...noRecords, requests: async () => [unclear] };
    const refusal = await refusalOf(command, { node: 'ovh2' }, world, { records, nodes: fakeNodes(['ovh2']) });
    expect(refusal.why).toContain('The result of "Drain node ovh1" is unknown');
    expect(refusal.next).toContain('{root}run cancel id:r-7');
  },
);

test('stopped half way, the card says who has moved and who has not', async () => {
  const world = await openTestWorld();
  world.simulator.world.state.ha.resources.clear();
  world.simulator.world.state.options.max_workers = 1;
  const moved = () => world.simulator.effects.count('migrate', 104) > 0;
  world.tasks.hold(moved);
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.slack.waitFor(moved, '104 to have moved');
  await world.oscar.clicks('Stop here', 'drain node ovh2');
  world.tasks.release();
  const card = await world.oscar.reads('Stopped in part: drain node ovh2');
  expect(card).toContain('✓ Moving CT 104 mongodb to ovh1');
  expect(card).toContain('Not begun: Moving CT 103 nutrition to ovh3');
  expect(world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
});

describe('emptying a node without HA', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld();
    world.simulator.world.state.ha.resources.clear();
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());

  test('a guest that is off and does not move keeps nobody, and the card says that none runs there', async () => {
    world.guest(104)!.running = false;
    world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'no space left' });
    expect(await approve(world, 'node drain ovh2', 'drain node ovh2')).toContain('104 mongodb: to ovh1, stays off');
    const card = await world.oscar.reads('partly done: drain node ovh2', 'No guest ran on ovh2 when this ended');
    expect(card).toContain('no space left');
    await approve(world, 'node return ovh2', 'return node ovh2');
    await world.oscar.reads('Returned: ovh2 takes guests again');
  });

  test('a bot that is stopped while several guests move follows each of them to its end', async () => {
    const { simulator, tasks } = world;
    world.guest(104)!.running = true;
    const moves = () => [103, 104].map((vmid) => simulator.effects.count('migrate', vmid));
    const before = moves();
    const moving = () =>
      simulator.tasks.of('ovh2').filter(({ status, type }) => type === 'vzmigrate' && status !== 'stopped');
    tasks.hold(() => moving().length === 2);
    await approve(world, 'node drain ovh2', 'drain node ovh2');
    await world.slack.waitFor(() => moving().length === 2, 'both to move at once');
    await world.restart();
    tasks.release();
    await world.oscar.reads('Empty, safe to switch off: ovh2');
    expect(moves()).toEqual(before.map((count) => count + 1));
    expect([103, 104].map((vmid) => world.guest(vmid)!.running)).toEqual([true, true]);
  });
});

test('a failed move ends the drain, a repeat goes on, and a node that must stay on stays in maintenance', async () => {
  const world = await openNodes();
  const nodeStatus = () => world.simulator.world.state.ha.manager.nodeStatus['ovh2'];
  world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'no space left' });
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.oscar.reads('FAILED in part: drain node ovh2', 'no space left', 'not tried, since an earlier step');
  expect([world.guest(103)!.node, nodeStatus()]).toEqual(['ovh2', 'online']);
  await world.settled();

  world.tasks.hold(() => nodeStatus() === 'maintenance');
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.slack.waitFor(() => nodeStatus() === 'maintenance', 'the maintenance to begin');
  expect(world.guest(104)!.node).toBe('ovh1');
  await world.simulator.unplug('ovh4');
  world.tasks.release();
  const stateLater = async () => {
    world.clock.passes(10_000);
    return (await world.request('node drain')).state;
  };
  await expect.poll(stateLater, { interval: 200 }).toBe('failed');
  const card = await world.oscar.reads('FAILED, partly done: drain node ovh2', 'ovh4 is unreachable');
  expect(card).toContain('ovh2 stays in maintenance: HA starts nothing there');
  expect(card).toContain('To end that: /pve node return node:ovh2');
  expect(card).not.toContain('written by run');
});

describe('a node that cannot count as empty', () => {
  let world: World;
  beforeEach(async () => {
    world = await openNodes();
  });

  /** Then the time that it may take can pass. */
  async function begins(step: string): Promise<void> {
    const { id } = await world.request('node drain');
    const begun = async () =>
      (await world.store.steps(id)).some(({ name, state }) => name === step && state !== 'done');
    await world.slack.waitFor(begun, `${step} to begin`);
  }

  test('since HA cannot move a guest says which one, and why', async () => {
    const fail = 'No space left on ovh3';
    world.simulator.onTask({ type: 'vzmigrate', id: '103', times: 1000 }, { fail, stage: 'copying' });
    await approve(world, 'node drain ovh2', 'drain node ovh2');
    await begins('maintenance');
    const failed = () => world.simulator.tasks.of('ovh2').some(({ exitstatus }) => exitstatus === 'migration aborted');
    await world.slack.waitFor(failed, 'HA to try');
    world.clock.passes(3600_000);
    const card = await world.oscar.reads('FAILED, partly done: drain node ovh2', '103 nutrition still on ovh2');
    expect(card).toContain('103 nutrition could not be moved: migration aborted');
    expect(card).toContain(fail);
    expect(card).toContain('maintenance mode of ovh2 is on');
    expect(card).toContain('To end the maintenance of ovh2: /pve node return node:ovh2');
    expect(world.guest(103)).toMatchObject({ node: 'ovh2' });
  });

  test('since somebody is moving another guest, perhaps to it, must stay on', async () => {
    const isEmptied = () => world.simulator.world.state.ha.manager.nodeStatus['ovh2'] === 'maintenance';
    world.tasks.hold(isEmptied);
    await approve(world, 'node drain ovh2', 'drain node ovh2');
    await world.slack.waitFor(isEmptied, 'the maintenance to begin');
    world.guest(102)!.lock = 'migrate';
    world.tasks.release();
    await begins('check');
    world.clock.passes(70_000);
    const card = await world.oscar.reads('FAILED, partly done: drain node ovh2', 'ovh2 must not be switched off yet');
    expect(card).toContain('102 off-query is being moved, perhaps to it');
    expect(card).not.toMatch(/Empty, safe to switch off|so it may go off/);
  });
});
