import { expect, test } from 'vitest';
import { buildWorld } from '../../../../adapters/simulator/cluster/build-world.ts';
import type { StorageSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE, ManualClock, SITE_WORLDS } from '../../../../adapters/simulator/index.ts';

/** A directory and thick LVM were recorded with Linux 7.2.7, LVM 2.03.31 and pve-storage 9.1.7. */

test.each<[StorageSpec['type'], number | 'away', number, string[]]>([
  ['dir', 99.6, 75, ['rootfs']],
  ['dir', 99.6, 30, []],
  ['dir', 99, 75, []],
  ['lvm', 'away', 75, ['rootfs']],
  ['lvm', 100, 75, []],
  ['zfspool', 100, 75, []],
])('%s that is %s for %i s leaves %j read-only until a restart', async (type, fault, seconds, disks) => {
  const spec = structuredClone(SITE_WORLDS.homelab());
  Object.assign(spec.storages.find(({ id }) => id === 'local-lvm')!, { type, hasThinPool: undefined });
  const clock = new ManualClock(Date.UTC(2027, 0, 13));
  const world = buildWorld(spec, DEFAULT_PVE, clock);
  const [storage, container] = [world.state.storages.get('local-lvm')!, world.guest(100)!];
  const setOffline = (offline: boolean) =>
    world.readOnlyDisks.change(storage, () => Object.assign(storage, { offline }));

  if (fault === 'away') setOffline(true);
  else world.fill('pve', storage.id, Math.round(storage.total * (1 - fault / 100)));
  await clock.advance(seconds * 1000);
  setOffline(false);
  world.drain('pve', storage.id);
  await clock.advance(7 * 60_000);

  expect(world.readOnlyDisks.of(container)).toEqual(disks);
  container.startedAt = clock.now();
  expect(world.readOnlyDisks.of(container)).toEqual([]);
});
