import { expect, test } from 'vitest';
import { ManualClock } from '../../../../adapters/simulator/index.ts';
import { type Answer, openTestClient } from '../../../support/fakes/simulator-client.ts';

/** The expected answers were recorded on PVE 9.2.11 with OpenZFS 2.3.2. CT 103 is on `local-zfs` of ovh2. */

async function open() {
  const clock = new ManualClock();
  const client = await openTestClient({ clock, taskMs: 1000, speed: 1 });
  const find = async (path: string, id: string) =>
    (await client.call('GET', path)).data.find((row: Answer['data']) => (row.id ?? row.name) === id);
  return { clock, world: client.simulator.world, find };
}

test('a pool that cannot be imported stays available for five minutes, and its replication misses the dataset', async () => {
  const { clock, world, find } = await open();
  const status = async () => (await find('/cluster/resources', 'storage/ovh2/local-zfs')).status;
  world.node('ovh2').exported = new Set(['local-zfs']);
  expect(await status()).toBe('available');
  await clock.advance(165_000);
  expect(await status()).toBe('available');
  await clock.advance(15 * 60_000);
  expect(await status()).toBe('unknown');
  expect((await find('/nodes/ovh2/replication', '103-0')).error).toContain('dataset does not exist');
});

test('a pool that was only exported is imported again within seconds', async () => {
  const { clock, world, find } = await open();
  world.exportPool('ovh2', 'local-zfs');
  expect(await find('/nodes/ovh2/disks/zfs', 'local-zfs')).toBeUndefined();
  await clock.advance(11_000);
  expect(await find('/nodes/ovh2/disks/zfs', 'local-zfs')).toMatchObject({ health: 'ONLINE' });
});
