import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { device } from '../../cluster/quorum/memberships.ts';
import { approve } from '../maintenance-world.ts';

describe('rebooting and switching off a node', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld();
  });
  beforeEach(async () => {
    await world.settled();
    // Uptimes are whole seconds, and no real node is told to reboot in the second of its boot.
    world.simulator.world.node('ovh4').bootedAt -= 60_000;
  });
  afterAll(() => world.close());

  test('node reboot shuts guests down only with down:yes, names them, and starts them afterwards', async () => {
    await world.oscar.says('node reboot ovh4');
    const refusal = await world.oscar.reads('ovh4 was not rebooted');
    expect(refusal).toContain('Guests would go down: 120 staging and 200 docker-staging');
    expect(refusal).toContain('node drain node:ovh4; or add down:yes');
    // One that has just moved there is listed as stopped until its node reports it.
    for (const vmid of [120, 200]) world.guest(vmid)!.unreported = true;
    await world.oscar.says('node shutdown ovh4');
    expect(await world.oscar.reads('ovh4 was not shut down')).toContain('120 staging and 200 docker-staging');
    for (const vmid of [120, 200]) delete world.guest(vmid)!.unreported;
    const before = world.simulator.world.node('ovh4').bootedAt;
    expect(await approve(world, 'node reboot ovh4 down:yes', 'reboot node ovh4')).toContain(
      'These guests will be offline until the node is back: 120 staging and 200 docker-staging.',
    );
    expect(await world.oscar.reads('Rebooted: ovh4 is back after')).toContain('All guests that ran there run again');
    expect(world.simulator.world.node('ovh4').bootedAt).toBeGreaterThan(before);
    expect([world.guest(120)!.running, world.guest(200)!.running]).toEqual([true, true]);
  });

  test('a guest that does not start after the reboot is named', async () => {
    Object.assign(world.guest(120)!, { startFails: 'no bridge vmbr7' });
    await world.oscar.says('node reboot ovh4 down:yes');
    const { bootedAt } = world.simulator.world.node('ovh4');
    await world.nina.clicks('Approve', 'reboot node ovh4');
    await world.slack.waitFor(() => world.simulator.world.node('ovh4').bootedAt > bootedAt, 'ovh4 to boot');
    // It has three minutes to start its guests by itself.
    world.tasks.passes(200_000);
    world.clock.passes(200_000);
    const card = await world.oscar.reads('FAILED in part: reboot node ovh4');
    expect(card).toContain('CT 120 staging');
    expect(card).toContain('No bridge vmbr7');
    expect(world.guest(200)).toMatchObject({ running: true });
  });

  test('node shutdown leaves the node off, and says how to switch it on', async () => {
    // Since its boot the node starts its guests by itself.
    const tasks = () => world.simulator.tasks.of('ovh4');
    await world.slack.waitFor(() => tasks().every(({ status }) => status === 'stopped'), 'ovh4 to be idle');
    for (const vmid of [120, 200]) {
      world.guest(vmid)!.config['onboot'] = 0;
      world.guest(vmid)!.running = false;
    }
    await approve(world, 'node shutdown ovh4', 'shut down node ovh4');
    expect(await world.oscar.reads('Shut down: ovh4 has left the cluster')).toContain(
      'switch it on at its power button',
    );
    expect(world.simulator.world.node('ovh4').powered).toBe(false);
  });
});

describe('a node is not switched off', () => {
  test('while HA runs guests there, whatever was said', async () => {
    const world = fourNodes();
    world.services = [{ sid: 'ct:117', node: 'ovh2', state: 'started', requested: 'started' }];
    const refusal = await refusalOf('node shutdown', { node: 'ovh2', down: 'yes' }, world);
    expect(refusal).toMatchObject({
      why: 'HA runs 117 wiki there',
      next: expect.stringContaining('node drain node:ovh2'),
    });
  });

  test('against down:no, and nobody is told to empty the only node', async () => {
    const world = fourNodes();
    world.nodes = world.nodes.slice(0, 1);
    const { next } = await refusalOf('node reboot', { node: 'ovh1', down: 'no' }, world);
    expect(next).toBe('add down:yes: then they are shut down first');
  });

  test('while a backup or a move is under way there', async () => {
    const world = fourNodes();
    world.guests[1] = { ...world.guests[1]!, lock: 'backup' };
    const refusal = await refusalOf('node reboot', { node: 'ovh1', down: 'yes' }, world);
    expect(refusal.why).toBe('Proxmox is working on 110 metabase there (backup)');
  });

  test('while a guest is on its way, perhaps to it', async () => {
    const world = fourNodes();
    world.guests[2] = { ...world.guests[2]!, lock: 'migrate' };
    const refusal = await refusalOf('node shutdown', { node: 'ovh4' }, world);
    expect(refusal.why).toBe('Proxmox is moving 117 wiki, perhaps to this node');
  });

  test('while Ceph needs its disks or its monitor', async () => {
    const world = fourNodes();
    world.ceph = { whole: false, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };
    expect((await refusalOf('node reboot', { node: 'ovh4' }, world)).why).toContain('Ceph is currently missing copies');
  });

  test('if a cluster with HA would lose quorum; without HA that is only a warning', async () => {
    const world = withNodesOff(fourNodes(), 'ovh4');
    const plan = await planOf('node shutdown', { node: 'OVH2', down: 'yes' }, world);
    expect(plan.risks.map(({ says }) => says)).toContain(
      'Without ovh2 the cluster has no quorum: 2 of 3 needed votes. Nothing can be changed or started until somebody switches it on again.',
    );
    world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started', requested: 'started' }];
    expect((await refusalOf('node shutdown', { node: 'ovh2', down: 'yes' }, world)).why).toContain(
      'would reset within 60 s',
    );
  });
});

test.each([
  ['node reboot', true, 'Until it is back'],
  ['node reboot', false, 'Bascule cannot start it again'],
  ['node shutdown', true, 'Bascule cannot start it again'],
])('%s, where start at boot is %s for the guest of the bot, says: %s', async (command, onboot, words) => {
  const world = fourNodes();
  world.guests = world.guests.map((guest) => ({ ...guest, onboot }));
  const { risks } = await planOf(command, { node: 'ovh2', down: 'yes' }, world, { bot: { host: 'wiki', keys: '' } });
  expect(risks.find(({ code }) => code === 'carries-bot')?.says).toContain(words);
});

test('on two nodes, node reboot with down:yes moves no guest, and with HA it needs a QDevice', async () => {
  const world = fourNodes();
  world.nodes = world.nodes.slice(0, 2);
  const wanted = { node: 'ovh2', down: 'yes' };
  expect((await planOf('node reboot', wanted, world)).intent['guests']).toEqual([117]);
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started', requested: 'started' }];
  expect((await refusalOf('node reboot', wanted, world)).next).toContain('add a QDevice');
  world.membership = { expected: 3, present: 3, needed: 2, ...device(true) };
  expect((await planOf('node reboot', wanted, world)).title).toBe('Reboot node ovh2');
});

test('a guest that is started in the last moment goes down with its node, and the card says so', async () => {
  const world = await openTestWorld();
  world.guest(120)!.running = false;
  world.guest(200)!.running = false;
  await world.oscar.says('node reboot ovh4');
  await world.oscar.seesRequest('reboot node ovh4', 'No guest runs there');
  const { bootedAt } = world.simulator.world.node('ovh4');
  // The last check is over when the order is sent.
  world.simulator.onRequest({ method: 'POST', path: '/nodes/ovh4/status' }, { kind: 'delay', ms: 500 });
  await world.nina.clicks('Approve', 'reboot node ovh4');
  await world.becomes('running', 'node reboot');
  world.guest(120)!.running = true;
  await world.slack.waitFor(() => world.simulator.world.node('ovh4').bootedAt > bootedAt, 'ovh4 to boot');
  const card = await world.oscar.reads('Rebooted: ovh4 is back after');
  expect(card).toContain('1 more guest went down with the node. It was started after the last check.');
  expect(card).toContain('Next: see what runs: /pve node show node:ovh4');
});

test('the only node of all can be shut down, and the card says only that it no longer answers', async () => {
  const spec = demoWorld();
  const alone = { ...spec, nodes: spec.nodes.slice(0, 1), guests: [], replication: [], ha: [], haRules: [] };
  const { cluster: _, ...standalone } = { ...alone, backupJobs: [] };
  const world = await openTestWorld({ simulator: { world: standalone } });
  await approve(world, 'node shutdown ovh1', 'shut down node ovh1');
  const card = await world.oscar.reads('Shut down: ovh1 no longer answers');
  expect(card).toContain('The node powers off within minutes');
  expect(world.simulator.world.node('ovh1').powered).toBe(false);
});
