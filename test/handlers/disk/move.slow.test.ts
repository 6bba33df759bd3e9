import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { DAY_MS, killAt, openToInterrupt, wiki } from './interruptions.ts';
import { approveDestruction, configOf, openWithStorages } from './storage-world.ts';

test('disk move shuts a container down, estimates for how long, keeps the old disk, and restarts it even on failure', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  world.simulator.onTask({ type: 'move_volume' }, { fail: 'rsync failed', stage: 'copying' });
  await world.oscar.says('disk move 120 tank');

  await world.nina.clicks('Approve', 'move rootfs of CT 120');
  await world.becomes('failed', 'disk move');
  expect(world.guest(120)).toMatchObject({ running: true, lock: undefined });
  await world.oscar.says('disk move 117 tank');
  expect(await world.oscar.reads('move rootfs of CT 117')).toMatch(/Down for.*about 1 min/s);
  await world.nina.clicks('Approve', 'move rootfs of CT 117');
  await world.oscar.reads('Disk moved');
  expect(world.guest(117)).toMatchObject({
    running: true,
    config: { protection: 1, unused0: 'local-zfs:subvol-117-disk-0' },
  });
  expect(configOf(world, 117)['rootfs']).toContain('tank:subvol-117-disk-0');
});

test('a container is protected again after a move that has failed', async () => {
  const world = await openToInterrupt();
  world.simulator.onTask({ type: 'move_volume' }, { fail: 'rsync failed', stage: 'copying' });
  await moveDisk(world);
  await world.becomes('failed', 'disk move');
  expect(wiki(world)).toMatchObject({ running: true, config: { protection: 1 } });
});

test('a plan names the nodes where HA could not start the guest, and does not say that a moved one stays off', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  await world.oscar.says('disk move 201 tank');
  await world.oscar.reads('move scsi0 of VM 201', 'HA may move the guest to ovh2, ovh3, ovh4');
  await world.oscar.says('disk move 103 tank');
  expect(await world.oscar.reads('move rootfs of CT 103', 'HA manages this guest')).not.toMatch(
    /keeps the guest off|HA may move/,
  );
});

test('a VM moves its disk while it runs, and the button of the result deletes the old one', async () => {
  const world = await openWithStorages(DEFAULT_PVE, { config: { policy: TWO_OTHERS } });
  await world.alice.says('disk move 201 tank');
  await world.nina.clicks('Approve', 'move scsi0 of VM 201');
  await world.alice.clicks('Remove the old disk', 'Disk moved');
  await approveDestruction(world, 'delete unused disk', 201);
  await world.becomes('done', 'disk remove');
  expect(world.guest(201)).toMatchObject({ running: true, config: { protection: 1 } });
  expect(configOf(world, 201)['unused0']).toBeUndefined();
  expect(world.simulator.world.volumesOn('ovh1', 'local-zfs').map(({ vmid }) => vmid)).not.toContain(201);
});

async function moveDisk(world: World) {
  await world.oscar.says('disk move 117 tank');
  await world.nina.clicks('Approve', 'move rootfs of CT 117');
}

test.each([
  ['shutdown done', 'failed'],
  ['move intent', 'in-doubt'],
  ['move done', 'done'],
] as const)(
  'a bot that is killed at "%s" protects and starts the container again, even a day later',
  async (moment, end) => {
    const world = await openToInterrupt();
    await killAt(world, moment, moveDisk, () => world.clock.passes(DAY_MS));
    await world.becomes(end, 'disk move');
    expect(wiki(world)).toMatchObject({ running: true, config: { protection: 1 } });
  },
);
