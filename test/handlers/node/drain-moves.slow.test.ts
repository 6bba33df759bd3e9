import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

let world: World;
beforeEach(() => world?.settled());
afterAll(() => world.close());

describe('a move by HA', () => {
  // Each has its own world: Proxmox dates tasks to the second, so a move could take the last test's task for its own.
  beforeEach(async () => {
    await world?.close();
    world = await openWorld({ simulator: { speed: 1000 } });
    world.simulator.world.state.ha.rules.clear();
  });

  test('a move that HA gives up on ends with the reason, without waiting for it', async () => {
    world.simulator.onTask({ type: 'vzmigrate', id: '103' }, { fail: 'no space left on ovh3', stage: 'copying' });
    await world.oscar.says('ct migrate 103 ovh3');
    await world.nina.clicks('Approve', 'move CT 103 nutrition from ovh2 to ovh3');
    expect(await world.oscar.reads('FAILED: move CT 103 nutrition')).toContain('No space left on ovh3');
    expect(world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
  });

  test('a move by HA that meets a replication of the same guest is asked for again', async () => {
    const fail = "can't lock file '/var/lock/pve-manager/pve-migrate-103' - got timeout";
    world.simulator.onTask({ type: 'vzmigrate', id: '103' }, { fail });
    await world.oscar.says('ct migrate 103 ovh3');
    await world.nina.clicks('Approve', 'move CT 103 nutrition');
    await world.oscar.reads('Moved: 103 nutrition runs on ovh3');
    const failed = world.simulator.tasks.of('ovh2').filter(({ exitstatus }) => exitstatus === fail);
    expect(failed).toHaveLength(1);
  });
});

describe('emptying a node without HA', () => {
  beforeAll(async () => {
    await world.close();
    world = await openWorld();
    world.simulator.world.state.ha.resources.clear();
  });

  test('a guest that is off and does not move keeps nobody, and the card says that none runs there', async () => {
    world.guest(104)!.running = false;
    world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'no space left' });
    await world.oscar.says('node drain ovh2');
    expect(await world.oscar.seesRequest('empty node ovh2')).toContain('104 mongodb: to ovh1, stays off');
    await world.nina.clicks('Approve', 'empty node ovh2');
    const card = await world.oscar.reads('partly done: empty node ovh2', 'No guest ran on ovh2 when this ended');
    expect(card).toContain('no space left');
    await world.oscar.says('node return ovh2');
    await world.nina.clicks('Approve', 'return node ovh2');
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
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    await world.slack.waitFor(() => moving().length === 2, 'both to move at once');
    await world.restart();
    tasks.release();
    await world.oscar.reads('Empty, safe to switch off: ovh2');
    expect(moves()).toEqual(before.map((count) => count + 1));
    expect([103, 104].map((vmid) => world.guest(vmid)!.running)).toEqual([true, true]);
  });
});
