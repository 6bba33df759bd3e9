import { beforeEach, describe, expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

describe('a move by HA', () => {
  let world: World;
  // Each has its own world: Proxmox dates tasks to the second, so a move could take the last test's task for its own.
  beforeEach(async () => {
    world = await openTestWorld({ simulator: { speed: 1000 } });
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
