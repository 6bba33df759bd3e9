import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { anywhere, fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { machine } from './sample-vm.ts';

describe('ct resize', () => {
  test('is understood as it is typed on a node', async () => {
    const world = await openTestWorld();
    await world.oscar.says('pct resize 120 rootfs +5G');
    await world.oscar.reads('resize CT 120 staging: rootfs 13 GiB');
    await world.oscar.says('pct set 120 --memory 4096');
    await world.oscar.reads('resize CT 120 staging: memory 4 GiB');
  });

  test('an answer that is lost on the way makes the disk no larger than approved', async () => {
    const world = await openTestWorld();
    world.simulator.loseAnswer({ method: 'PUT', path: '/nodes/ovh4/lxc/120/resize' });
    await world.oscar.says('ct resize 120 disk:+10G');
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('done', 'ct resize');
    expect(world.guest(120)!.config['rootfs']).toContain('size=18G');
    expect(world.simulator.effects.count('resize', 120)).toBe(1);
  });

  test('what can be undone is undone when the disk does not grow', async () => {
    const world = await openTestWorld();
    world.simulator.onTask({ type: 'resize' }, { fail: 'zfs error: cannot set property: out of space' });
    const before = world.guest(120)!.config['memory'];
    await world.oscar.says('ct resize 120 memory:4096 disk:+10G');
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('failed', 'ct resize');
    expect(await world.oscar.reads('FAILED, undone')).toContain('out of space');
    expect(world.guest(120)!.config['memory']).toBe(before);
  });

  test('asks for absolute sizes, so that a repeat adds nothing', async () => {
    const plan = await planOf('ct resize', { vmid: '103', memory: '8192', disk: '+10G' }, fourNodes());
    expect(plan.steps.map(({ call }) => call)).toMatchObject([
      { params: { memory: 8192 } },
      { params: { disk: 'rootfs', size: '18G' } },
    ]);
    const { text, file } = goldenPlan('ct resize', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('refuses what would harm it, what does not fit, and what changes nothing', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, memoryUsed: 3 * GIB };
    const why = async (more: Record<string, string>) =>
      (await refusalOf('ct resize', { vmid: '103', ...more }, world)).why;
    expect(await why({})).toBe('No new size was given');
    expect(await why({ memory: '2048' })).toContain('The guest uses 3 GiB of memory. With 2 GiB');
    expect(await why({ cores: '17' })).toBe('ovh1 has 16 cores, not 17');
    expect(await why({ memory: '128G' })).toContain('ovh1 has 64 GiB memory in all');
    expect(await why({ memory: '4096', cores: '2' })).toBe('The guest has these sizes already');
    expect(await why({ disk: '4' })).toContain('the bot needs the node account on ovh1');
    expect(await why({ disk: '+500G' })).toBe('500 GiB more do not fit: 412 GiB free on local-zfs of ovh1');
    world.storages['ovh3'] = world.storages['ovh3']!.map((one) => ({ ...one, free: 5 * GIB }));
    expect(await why({ disk: '+10G' })).toContain('5 GiB free on local-zfs of ovh3, where it is replicated to');
  });
});

test('a VM that is off has its new size at once', async () => {
  const world = await openTestWorld({ pve: '8.4' });
  world.guest(200)!.running = false;
  await world.oscar.says('qm set 200 --cores 4');
  await world.oscar.runsIt('resize VM 200');
  await world.oscar.reads('Resized: VM 200 docker-staging has 4 cores');
  expect(world.guest(200)!.config['cores']).toBe(4);
});

test('vm resize does not outgrow the nodes of its HA rule, and names those that HA takes last', async () => {
  const world = machine();
  const nodes = ['ovh3', 'ovh4'].map((name) => ({ name, priority: 1 }));
  world.services = [{ sid: 'vm:200', node: 'ovh3', state: 'started' }];
  world.homes = [{ ...anywhere('vm:200'), rule: 'big', nodes }];
  world.nodes[0] = { ...world.nodes[0]!, cores: 4 };
  world.nodes[3] = { ...world.nodes[3]!, memoryTotal: 16 * GIB };
  expect((await refusalOf('vm resize', { vmid: '200', memory: '20G' }, world)).why).toContain('ovh4 has 16 GiB');
  const { risks } = await planOf('vm resize', { vmid: '200', cores: '8' }, world);
  expect(risks).toMatchObject([{ code: 'too-large-for-ha', says: expect.stringContaining('ovh1 has 4 cores') }]);
});
