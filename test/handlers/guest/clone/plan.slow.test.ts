import { expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { approve } from './approve.ts';

function leftovers(world: World, original: number) {
  const { lock, snapshots } = world.guest(original)!;
  const disks = world.simulator.world.volumes.filter(({ vmid }) => vmid === 100);
  return [world.guest(100), lock, ...disks, ...snapshots.filter(({ name }) => /^clone/.test(name))].filter(Boolean);
}

test('the copy of a VM loses its fixed address, names its owner, and is known as a copy at its start', async () => {
  const world = await openTestWorld();
  const owner = 'SSH keys of oscar (GitHub oscar-hub)';
  Object.assign(world.guest(200)!.config, {
    onboot: 1,
    ipconfig0: 'ip=10.1.0.200/24',
    description: `hunter2\n${owner}`,
  });
  world.guest(200)!.config['net1'] = 'virtio=BC:24:11:00:02:01,bridge=vmbr0';
  await approve(world, 'qm clone 200 210 --full --name trial');
  expect(JSON.stringify(await world.becomes('done'))).not.toContain('hunter2');
  await world.oscar.reads('Cloned', 'sets the copy to DHCP', 'repeat it with card:net1');
  const { config } = world.guest(210)!;
  expect(config).toMatchObject({ name: 'trial', ipconfig0: 'ip=dhcp', net0: expect.stringContaining('link_down=1') });
  expect(config['description']).toContain(owner);
  expect(Number(config['onboot'])).toBe(0);
  await approve(world, 'set trial network:yes', 'trial');
  await world.becomes('done', 'set');
  await world.oscar.says('start trial');
  await world.oscar.reads('Address conflict', 'its original');
});

test.each<[string, number, (simulator: World['simulator']) => unknown]>([
  ['its task fails', 117, (pve) => pve.onTask({ type: 'vzclone' }, { fail: 'out of space', stage: 'copying' })],
  [
    'the copy cannot be disconnected',
    117,
    (pve) => pve.failNext({ method: 'PUT', path: /100\/config/ }, { status: 400, reason: 'no' }),
  ],
  ['the task of a VM is killed', 200, (pve) => pve.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' })],
])('a clone leaves nothing when %s', async (_, vmid, breakIt) => {
  const world = await openTestWorld({ ssh: vmid === 200 });
  breakIt(world.simulator);
  await approve(world, `clone ${vmid} trial`);
  expect((await world.becomes('failed')).left).toEqual([]);
  expect(leftovers(world, vmid)).toEqual([]);
});

test('a bot that was away for hours still disconnects the copy and deletes the snapshot', async () => {
  const world = await openTestWorld();
  world.tasks.hold(() => world.guest(100)?.lock === 'create');
  await approve(world, 'clone 117 trial');
  await expect.poll(() => world.guest(100)?.lock).toBe('create');
  await world.restart(() => {
    world.clock.passes(3 * 3_600_000);
    world.tasks.release();
  });
  await world.becomes('done');
  expect(world.guest(100)?.config['net0']).toContain('link_down=1');
  expect(world.guest(117)?.snapshots.map(({ name }) => name)).not.toContain('clone-100');
});

test('a template is cloned without a snapshot, also to a number that gives no address', async () => {
  const world = await openTestWorld();
  world.guest(115)!.template = true;
  await approve(world, 'pct clone 115 302');
  expect((await world.becomes('done')).plan.steps.map(({ name }) => name)).toEqual(['clone', 'network']);
  expect(world.guest(302)).toMatchObject({ template: false, config: { hostname: 'matomo-302' } });
  expect(world.guest(302)?.config['net0']).not.toContain('ip=');
});
