import { afterEach, describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere, fourNodes, GIB } from '../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

const machine = () => {
  const world = fourNodes();
  const disk = { key: 'scsi0', storage: 'local-zfs', volid: 'local-zfs:vm-200-disk-0', size: '80G', replicate: true };
  const medium = { key: 'ide2', storage: 'local', volid: 'local:iso/debian.iso', replicate: true };
  world.guests[3] = { ...world.guests[3]!, volumes: [disk, medium] };
  return world;
};

describe('vm resize', () => {
  let world: World | undefined;
  afterEach(() => world?.close());

  test('says that new memory of a running VM waits for a full stop and start, which then brings it', async () => {
    world = await openWorld();
    await world.oscar.says('vm resize 200 memory:8G disk:+20G');
    const asked = await world.oscar.reads('resize VM 200 docker-staging: memory 8 GiB, scsi0 100 GiB');
    expect(asked).toContain('docker-staging gets the new memory only with a full stop and start.');
    expect(asked).toContain('somebody must then grow the partition');
    await world.oscar.runsIt('resize VM 200');
    await world.becomes('done', 'vm resize');
    const done = await world.oscar.reads('Restart needed: VM 200 docker-staging gets memory 8 GiB at its next start');
    expect(done).toContain('The VM has scsi0 100 GiB already.');
    expect(done).toContain('vm reboot vmid:200');
    expect(world.guest(200)!.config['memory']).not.toBe(8192);
    await world.oscar.clicks('Restart 200', 'Restart needed');
    await world.nina.clicks('Approve', 'reboot VM 200');
    await world.becomes('done', 'vm reboot');
    expect(world.guest(200)!.config['memory']).toBe(8192);
  });

  test('a VM that is off has its new size at once', async () => {
    world = await openWorld({ pve: '8.4' });
    world.guest(200)!.running = false;
    await world.oscar.says('qm set 200 --cores 4');
    await world.oscar.runsIt('resize VM 200');
    await world.oscar.reads('Resized: VM 200 docker-staging has 4 cores');
    expect(world.guest(200)!.config['cores']).toBe(4);
  });

  test('does not count media as disks', async () => {
    const plan = await planOf('vm resize', { vmid: '200', cores: '4', disk: '100' }, machine());
    const { text, file } = goldenPlan('vm resize', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('refuses what would keep it from starting', async () => {
    const world = machine();
    const why = async (more: Record<string, string>) =>
      (await refusalOf('vm resize', { vmid: '200', ...more }, world)).why;
    world.settings = { 200: { sockets: { now: '2' }, balloon: { now: '2048', next: '4096' }, vcpus: { now: '4' } } };
    expect(await why({ cores: '9' })).toBe('ovh3 has 16 cores, not 18 (2 sockets with 9 each)');
    expect(await why({ cores: '1' })).toContain('The VM’s setting vcpus is 4');
    expect(await why({ disk: '10' })).toContain('Only disks of containers on ZFS can become smaller');
    expect(await why({ memory: '2560' })).toContain('The VM’s minimum memory (balloon) is 4 GiB');
  });

  const on = { now: '1' };
  const hotplug = { hotplug: { now: 'disk,memory' }, numa: on };

  test.each([
    [hotplug, { memory: '700' }, 'with memory hotplug it needs at least 1 GiB'],
    [{ ...hotplug, hotplug: { now: 'memory', next: null } }, { memory: '700' }, 'it needs at least 1 GiB'],
    [{ ...hotplug, hugepages: { now: '1024' }, sockets: { now: '2' } }, { memory: '1536' }, 'at least 2 GiB'],
    [
      { ...hotplug, memory: { now: '2048', next: '700' } },
      { cores: '4' },
      'With 700 MiB memory the VM would not start',
    ],
    [{ ...hotplug, cpu: { now: 'kvm64,phys-bits=36' } }, { memory: '40G' }, 'its CPU type takes 32 GiB at most'],
    [{ hotplug: { next: 'memory' } }, { memory: '4G' }, 'needs NUMA switched on'],
    [{ numa: on, numa0: { now: 'cpus=0-1,memory=2048' } }, { memory: '4G' }, '(numa0) have 2048 MiB together'],
    [{ numa: on, numa0: { now: 'cpus=0-1,memory=2048' } }, { cores: '1' }, 'numa0 names CPU 1'],
    [{ numa: on, hugepages: { now: '1024' } }, { memory: '2560' }, 'in huge pages of 1 GiB'],
    [{ sockets: { now: '1', next: '4' } }, { cores: '5' }, 'ovh3 has 16 cores, not 20'],
  ])('with the settings %j, %j is refused', async (settings, wish, why) => {
    const world = { ...machine(), settings: { 200: settings } };
    expect((await refusalOf('vm resize', { vmid: '200', ...wish }, world)).why).toContain(why);
  });

  test.each([
    [hotplug, '17500', 18_432],
    [{ ...hotplug, hotplug: { next: 'memory' } }, '3000', 3072],
    [{ hotplug: on }, '3000', 3000],
  ])('with the settings %j, memory:%s asks Proxmox for %i', async (settings, memory, sent) => {
    const plan = await planOf('vm resize', { vmid: '200', memory }, { ...machine(), settings: { 200: settings } });
    expect(plan.steps[0]?.call).toMatchObject({ params: { memory: sent } });
  });

  test('says that memory is rounded up to whole modules, and the VM starts with it', async () => {
    world = await openWorld();
    Object.assign(world.guest(200)!, { running: false }).config.hotplug = 'memory';
    world.guest(200)!.config.numa = 1;
    await world.oscar.says('vm resize 200 memory:3000');
    expect(await world.oscar.reads('resize VM 200')).toContain('3000 MiB are rounded up to 3072 MiB');
    await world.oscar.runsIt('resize VM 200');
    await world.oscar.reads('Resized: VM 200 docker-staging has memory 3 GiB');
    await world.oscar.says('vm start 200');
    await world.oscar.runsIt('start VM 200');
    await world.becomes('done', 'vm start');
  });

  test('does not outgrow the nodes of its HA rule, and names those that HA takes last', async () => {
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
});
