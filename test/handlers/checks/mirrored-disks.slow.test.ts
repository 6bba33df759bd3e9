import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { approve, approveAndHoldInApt, NO_JOBS, openNodes } from '../node/maintenance-world.ts';

async function openVmOnZfs() {
  const spec = demoWorld();
  const guests = spec.guests?.filter(({ vmid }) => vmid === 200).map((vm) => ({ ...vm, node: 'ovh1' }));
  const world = await openNodes({
    simulator: { world: { ...spec, nodes: spec.nodes.slice(0, 2), guests, ...NO_JOBS } },
  });
  const vm = world.guest(200)!;
  const snapshot = (name: string) => {
    vm.onDisk = [...(vm.onDisk ?? []), { name, at: Math.floor(Date.now() / 1000) }];
  };
  return { world, vm, snapshot };
}

test('a snapshot that is made before the approval stops a live migration, and moves along while the VM is off', async () => {
  const { world, vm, snapshot } = await openVmOnZfs();
  await world.oscar.says('migrate 200 ovh2');
  expect(await world.oscar.seesRequest('move VM 200')).not.toContain('snapshot');
  snapshot('before-upgrade');
  await world.nina.clicks('Approve');
  await world.oscar.reads(
    'would delete its ZFS snapshots made outside Proxmox (before-upgrade)',
    'vm shutdown vmid:200',
  );
  expect(vm.node).toBe('ovh1');

  await approve(world, 'vm shutdown vmid:200', 'shut down VM 200');
  await world.becomes('done', 'vm shutdown');
  await approve(world, 'migrate 200 ovh2', 'move VM 200');
  await world.becomes('done', 'vm migrate');
  expect([vm.node, vm.onDisk]).toMatchObject(['ovh2', [{ name: 'before-upgrade' }]]);
});

test('sanoid strands no VM that a drain has elsewhere, and its snapshots count again once that is home', async () => {
  const { world, vm, snapshot } = await openVmOnZfs();
  await approve(world, 'node drain ovh1', 'drain node ovh1');
  await world.becomes('done', 'node drain');
  snapshot('autosnap_2027-01-13_10:00:01_hourly');
  expect(await approve(world, 'node return ovh1', 'return node ovh1')).toContain('Deleted by the move');
  await world.becomes('done', 'node return');
  expect(vm.node).toBe('ovh1');

  snapshot('autosnap_2027-01-13_11:00:01_hourly');
  await world.oscar.says('node drain ovh1');
  await world.oscar.reads(
    'ovh1 was not drained',
    '11:00:01_hourly',
    'replication add vmid:200 target:ovh2',
    'down:yes',
  );
});

test('the first snapshot of sanoid does not stop an update halfway', async () => {
  const { world, vm, snapshot } = await openVmOnZfs();
  expect(await approveAndHoldInApt(world, 'node update ovh1', 'update node ovh1')).not.toContain('ZFS snapshots');
  snapshot('autosnap_2027-01-13_10:00:01_hourly');
  world.tasks.release();
  await world.becomes('done');
  expect([vm.node, world.writes().filter((call) => call.endsWith('/migrate')).length]).toEqual(['ovh1', 2]);
});

test('an ISO image in a snapshot is refused by the bot as by Proxmox, and down:yes drains the node', async () => {
  const { world, vm } = await openVmOnZfs();
  const config = { ide2: 'local:iso/installer.iso,media=cdrom' };
  const installed = { name: 'installed', snaptime: 1, description: '', config };
  // It appears only once the move has begun, where the bot can no longer refuse.
  world.tasks.hold();
  await approve(world, 'migrate 200 ovh2', 'move VM 200');
  await expect.poll(() => world.writes()).toHaveLength(1);
  vm.snapshots.push(installed);
  world.tasks.release();
  await world.becomes('failed');
  await world.oscar.reads('local cdrom image');

  await world.oscar.says('node drain ovh1');
  await world.oscar.reads('ovh1 was not drained', 'its snapshot installed', 'add down:yes');
  await approve(world, 'node drain ovh1 down:yes', 'drain node ovh1');
  await world.becomes('done', 'node drain');
  expect([vm.node, vm.running]).toEqual(['ovh1', false]);
});
