import { afterEach, describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';

const data = {
  ...{ key: 'mp0', storage: 'local-zfs', volid: 'local-zfs:subvol-103-disk-1', size: '100G', replicate: true },
  mountpoint: '/srv',
};

describe('ct resize', () => {
  let world: World | undefined;
  afterEach(() => world?.close());

  test('gives a running container more memory, cores and disk, which it has at once', async () => {
    world = await openWorld();
    await world.oscar.says('ct resize 120 memory:4096 cores:4 disk:+10G');
    const asked = await world.oscar.reads('resize CT 120 staging: 4 cores, memory 4 GiB, rootfs 18 GiB');
    expect(asked).toContain('staging keeps running, and gets the new sizes immediately.');
    expect(asked).toContain('Growing rootfs cannot be undone.');
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('done', 'ct resize');
    await world.oscar.reads('Resized: CT 120 staging has 4 cores, memory 4 GiB, rootfs 18 GiB');
    expect(world.guest(120)).toMatchObject({ running: true, config: { cores: 4, memory: 4096 } });
    expect(world.guest(120)!.config['rootfs']).toContain('size=18G');
    expect(world.writes()).toEqual(['PUT /nodes/ovh4/lxc/120/config', 'PUT /nodes/ovh4/lxc/120/resize']);
  });

  test('is understood as it is typed on a node', async () => {
    world = await openWorld();
    await world.oscar.says('pct resize 120 rootfs +5G');
    await world.oscar.reads('resize CT 120 staging: rootfs 13 GiB');
    await world.oscar.says('pct set 120 --memory 4096');
    await world.oscar.reads('resize CT 120 staging: memory 4 GiB');
  });

  test('an answer that is lost on the way makes the disk no larger than approved', async () => {
    world = await openWorld();
    world.simulator.loseAnswer({ method: 'PUT', path: '/nodes/ovh4/lxc/120/resize' });
    await world.oscar.says('ct resize 120 disk:+10G');
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('done', 'ct resize');
    expect(world.guest(120)!.config['rootfs']).toContain('size=18G');
    expect(world.simulator.effects.count('resize', 120)).toBe(1);
  });

  test('what can be undone is undone when the disk does not grow', async () => {
    world = await openWorld();
    world.simulator.onTask({ type: 'resize' }, { fail: 'zfs error: cannot set property: out of space' });
    const before = world.guest(120)!.config['memory'];
    await world.oscar.says('ct resize 120 memory:4096 disk:+10G');
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('failed', 'ct resize');
    expect(await world.oscar.reads('FAILED, undone')).toContain('out of space');
    expect(world.guest(120)!.config['memory']).toBe(before);
  });

  test('makes a disk on ZFS smaller, but not below what is in use', async () => {
    world = await openWorld({ ssh: true });
    await world.oscar.says('ct resize 120 disk:700M');
    expect(await world.oscar.reads('CT 120 staging was not resized', 'so it needs at least')).toContain(
      'It uses 2048 MiB',
    );
    await world.oscar.says('ct resize 120 disk:4G');
    expect(await world.oscar.reads('resize CT 120 staging: rootfs 4 GiB')).toContain(
      'deletes nothing, and it can grow again',
    );
    await world.oscar.runsIt('resize CT 120');
    await world.becomes('done', 'ct resize');
    await world.oscar.reads('Resized: CT 120 staging has rootfs 4 GiB');
    expect(world.guest(120)!.config['rootfs']).toContain('size=4G');
    expect(world.writes()).toEqual([]);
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

  test('planned again, ten GiB more are those that were approved', async () => {
    const world = fourNodes();
    const previous = await planOf('ct resize', { vmid: '103', disk: '+10G' }, world);
    world.guests[0] = { ...world.guests[0]!, volumes: [{ ...data, key: 'rootfs', size: '12G', mountpoint: '/' }] };
    const again = await planOf('ct resize', { vmid: '103', disk: '+10G' }, world, { previous });
    expect(again.steps[0]!.call).toMatchObject({ params: { size: '18G' } });
  });

  test('of several disks one must be named, by its key or by where it is mounted', async () => {
    const world = fourNodes();
    const root = { ...data, key: 'rootfs', volid: 'local-zfs:subvol-103-disk-0', size: '8G', mountpoint: '/' };
    world.guests[0] = { ...world.guests[0]!, volumes: [root, data] };
    const refusal = await refusalOf('ct resize', { vmid: '103', disk: '+1G' }, world);
    expect(refusal.next).toBe('say which one: volume:rootfs 8G, /; volume:mp0 100G, /srv');
    const plan = await planOf('ct resize', { vmid: '103', disk: '+1G', volume: '/srv' }, world);
    expect(plan.title).toBe('Resize CT 103 robotoff: mp0 101 GiB');
  });

  test('a disk without a limit gets none by adding to it, and a whole size is said to cap it', async () => {
    world = await openWorld();
    world.guest(120)!.config['rootfs'] = 'local-zfs:subvol-120-disk-0,size=0T';
    world.simulator.world.volumes.find(({ volid }) => volid === 'local-zfs:subvol-120-disk-0')!.size = 0;
    await world.oscar.says('ct resize 120 disk:+10G');
    await world.oscar.reads('was not resized', 'Disk rootfs has no limit, so there is nothing to add to');
    await world.oscar.says('ct resize 120 disk:10G');
    const asked = await world.oscar.reads('resize CT 120 staging: rootfs 10 GiB', 'no limit → 10 GiB');
    expect(asked).toContain('Disk rootfs has no limit now. This caps it at 10 GiB');
    expect(asked).not.toContain('larger');
    await world.oscar.runsIt('resize CT 120');
    await world.oscar.reads('Resized: CT 120 staging has rootfs 10 GiB');
  });

  test('the storage decides whether a disk has a limit, and a cap below its content is refused', async () => {
    const world = fourNodes();
    const root = { volid: 'local-zfs:subvol-103-disk-0', content: 'rootdir', size: 0, at: 0, protected: false };
    world.contents = { 'ovh1/local-zfs': [root] };
    world.guests[0] = { ...world.guests[0]!, disk: 600 * GIB };
    const { why } = await refusalOf('ct resize', { vmid: '103', disk: '100G' }, world);
    expect(why).toBe('Disk rootfs holds 600 GiB, so it cannot be capped at 100 GiB');
  });

  test('calls a bind mount and the disk of another number what they are', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, volumes: [{ ...data, storage: undefined, volid: '/tank/photos' }] };
    const { why } = await refusalOf('ct resize', { vmid: '103', disk: '+1G', volume: 'mp0' }, world);
    expect(why).toBe('The entry mp0 is a bind mount (/tank/photos on ovh1), and Proxmox does not manage its size');
    world.guests[0] = { ...world.guests[0], volumes: [{ ...data, volid: 'local-zfs:subvol-999-disk-0', owner: 999 }] };
    expect((await refusalOf('ct resize', { vmid: '103', disk: '+1G' }, world)).why).toContain(
      'another number in its name',
    );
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
    expect(await why({ disk: '4' })).toContain('the bot needs SSH access to ovh1');
    expect(await why({ disk: '+500G' })).toBe('500 GiB more do not fit: 412 GiB free on local-zfs of ovh1');
    world.storages['ovh3'] = world.storages['ovh3']!.map((one) => ({ ...one, free: 5 * GIB }));
    expect(await why({ disk: '+10G' })).toContain('5 GiB free on local-zfs of ovh3, where it is replicated to');
  });
});
