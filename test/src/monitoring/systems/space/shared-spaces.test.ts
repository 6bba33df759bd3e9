import { expect, test } from 'vitest';
import { container, node, POOLS, pool, SpaceDriver, storage } from './space-driver.ts';

test('a pool that squeezes ten containers is one alert, and none of them is offered a larger disk', () => {
  const watch = new SpaceDriver();
  const ten = (total: number) => Array.from({ length: 10 }, (_, n) => container(101 + n, 20, total));
  watch.lists(storage('local-zfs', 200, 900), ...ten(50));
  watch.sees(POOLS, [pool('rpool', 300, 1000)]);
  expect(watch.lists(storage('local-zfs', 200, 201), ...ten(21))).toEqual([
    'opens critical: Storage FULL: local-zfs on pve1, 201 GiB',
  ]);
  expect(watch.last.guests).toHaveLength(10);
  expect(watch.last.offers).toBeUndefined();
  expect(watch.sees(POOLS, [pool('rpool', 970, 1000)])).toEqual([]);
  expect(watch.lists(storage('local-zfs', 200, 900), ...ten(50))).toEqual([
    'goes-on error: ZFS pool 97 % full: rpool on pve1, 970 GiB of 1000 GiB',
  ]);
  expect(watch.sees(POOLS, [pool('rpool', 300, 1000)])[0]).toMatch(
    /^ends info: ZFS pool rpool on pve1 has space again/,
  );
  expect(new Set(watch.news.map(({ incident }) => incident))).toEqual(new Set(['storage/pve1/local-zfs']));
});

test('a root disk and the storage local are one alert', () => {
  const watch = new SpaceDriver();
  expect(watch.lists(node(97), storage('local', 97, 100, { plugintype: 'dir' }))).toHaveLength(1);
  expect(watch.last.text).toContain('Root disk of pve1 shares this space: 97 % full, 3 GiB free.');
});

test('two pools are two alerts, each with the storage that Proxmox puts on it', () => {
  const watch = new SpaceDriver();
  watch.lists(storage('fast', 10, 100), storage('slow', 10, 100));
  watch.sees(POOLS, [pool('nvme', 10, 100), pool('hdd', 10, 100)]);
  expect(watch.asked).toContain('/storage?type=zfspool');
  watch.sees('/storage', [{ storage: 'slow', type: 'zfspool', pool: 'hdd/guests' }]);
  watch.sees(POOLS, [pool('nvme', 92, 100), pool('hdd', 91, 100)]);
  expect(watch.news.map(({ incident }) => incident).sort()).toEqual(['space/pool/pve1/nvme', 'storage/pve1/slow']);
  expect(watch.sees(POOLS, [pool('hdd', 91, 100)])).toEqual([
    'unseen info: ZFS pool nvme on pve1, which is no longer listed',
  ]);
});
