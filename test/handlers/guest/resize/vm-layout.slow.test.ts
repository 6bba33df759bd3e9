import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { hotplug, machine, on } from './sample-vm.ts';

test.each([
  [hotplug, '17500', 18_432],
  [{ ...hotplug, hotplug: { next: 'memory' } }, '3000', 3072],
  [{ hotplug: on }, '3000', 3000],
])('vm resize with the settings %j, memory:%s asks Proxmox for %i', async (settings, memory, sent) => {
  const plan = await planOf('vm resize', { vmid: '200', memory }, { ...machine(), settings: { 200: settings } });
  expect(plan.steps[0]?.call).toMatchObject({ params: { memory: sent } });
});

test('vm resize says that memory is rounded up to whole modules, and the VM starts with it', async () => {
  const world = await openTestWorld();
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
