import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { killAt, openToInterrupt, wiki } from './interruptions.ts';
import { approveDestruction, configOf, openWithStorages } from './storage-world.ts';

test('a bot that is stopped while it deletes a disk sets the protection again, even after a day away', async () => {
  const world = await openWithStorages(DEFAULT_PVE, { config: { policy: TWO_OTHERS } });
  configOf(world, 201)['unused0'] = 'local-zfs:vm-201-disk-7';
  world.tasks.hold(() => configOf(world, 201)['protection'] === 0);
  await world.alice.says('disk remove 201');
  await approveDestruction(world, 'delete unused disk', 201);
  await expect.poll(() => world.writes()).toContain('POST /nodes/ovh1/qemu/201/config');
  await world.restart(() => {
    world.clock.passes(24 * 3600 * 1000);
    world.tasks.release();
  });
  await expect.poll(() => configOf(world, 201)['protection']).toBe(1);
  expect(configOf(world, 201)['unused0']).toBeUndefined();
  expect(world.writes().filter((write) => write.startsWith('POST'))).toHaveLength(1);
});

async function removeDisk(world: World) {
  await world.alice.says('disk remove 117');
  await approveDestruction(world, 'delete unused disk', 117);
}

test('another disk that has got the key while the bot was away is not deleted', async () => {
  const world = await openToInterrupt();
  const other = 'local-zfs:subvol-117-disk-8';
  wiki(world).config['unused0'] = 'local-zfs:subvol-117-disk-7';
  await killAt(world, 'unprotect done', removeDisk, () => {
    wiki(world).config['unused0'] = other;
  });
  await world.becomes('failed', 'disk remove');
  await world.alice.reads('no longer has local-zfs:subvol-117-disk-7 as unused0');
  expect(wiki(world).config).toMatchObject({ unused0: other, protection: 1 });
});
