import { expect, test } from 'vitest';
import { buildWorld } from '../../../../adapters/simulator/cluster/build-world.ts';
import { ManualClock } from '../../../../adapters/simulator/cluster/clock.ts';
import { UNTIDY_VMIDS, untidyWorld } from '../../../../adapters/simulator/cluster/untidy-world.ts';

const build = () => buildWorld(untidyWorld('9.3'), '9.3', new ManualClock());

test('the pools of every node are about 60 % full', () => {
  const world = build();
  const pools = [...world.state.storages.values()].filter(({ type }) => type === 'zfspool' || type === 'lvmthin');
  const shares = [...world.nodes.keys()].flatMap((node) => pools.map((pool) => world.used(node, pool) / pool.total));
  expect(shares.map((share) => share.toFixed(1))).toEqual(Array(6).fill('0.6'));
});

test('a further disk exists on its own storage', () => {
  const world = build();
  const volid = 'share:203/vm-203-disk-1.raw';
  expect(world.guest(UNTIDY_VMIDS.localAndSharedDisks)?.config['scsi1']).toBe(`${volid},size=100G`);
  expect(world.volumeOn('pve1', volid)).toBeDefined();
});

test('a storage is away while the guest that serves it does not run', () => {
  const world = build();
  const away = () => [...world.state.storages.values()].filter(({ offline }) => offline).map(({ id }) => id);
  expect(away()).toEqual([]);
  world.unplug('pve3');
  expect(away()).toEqual(['pbs']);
  world.guest(UNTIDY_VMIDS.backupServer)!.running = true;
  expect(away()).toEqual([]);
});
