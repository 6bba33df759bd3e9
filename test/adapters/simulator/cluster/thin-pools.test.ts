import { expect, test } from 'vitest';
import { buildWorld } from '../../../../adapters/simulator/cluster/build-world.ts';
import { DEFAULT_PVE, ManualClock, SITE_WORLDS } from '../../../../adapters/simulator/index.ts';

/** The expected values are those of a real pool with LVM 2.03.31 and pve-storage 9.1.7. */

function openHost() {
  const clock = new ManualClock(Date.UTC(2027, 0, 13));
  const world = buildWorld(SITE_WORLDS.homelab(), DEFAULT_PVE, clock);
  return { clock, world, pools: world.thinPools, storage: world.state.storages.get('local-lvm')! };
}

test.each([
  ['failed', 'a', 'F'],
  ['inactive', '-', '-'],
] as const)('a pool that is %s has no figures, the state %s and the health %s', (fault, state, health) => {
  const { pools, storage } = openHost();
  pools.setFault('pve', fault);
  expect(pools.apiRows('pve')).toMatchObject([{ lv_state: state, used: 0, metadata_used: 0 }]);
  expect(pools.lvmFacts('pve').thin).toEqual([{ group: 'pve', name: 'data', size: storage.total, health }]);
});

test('the storage of a pool whose metadata has run out stays online, with nothing used', () => {
  const { pools, storage } = openHost();
  pools.fillMetadata('pve', 100);
  expect([pools.activationError('pve', storage.id), pools.reportedUse('pve', storage)]).toEqual([undefined, 0]);
});

test.each([
  [59, false],
  [60, true],
])(
  'a pool that is full for %i s makes no snapshot, and leaves a container read-only: %s',
  async (seconds, isHarmed) => {
    const { clock, world, pools } = openHost();
    const container = world.guest(100)!;
    world.fill('pve', 'local-lvm');
    expect(pools.lvmFacts('pve').thin).toMatchObject([{ health: 'D', data: 100 }]);
    expect(() => pools.assertRoomForSnapshot(container, 'vzdump')).toThrow('Cannot create new thin volume');
    await clock.advance(seconds * 1000);
    pools.extend('pve', 2 ** 30);
    pools.assertRoomForSnapshot(container, 'vzdump');
    expect(pools.isReadOnly(container)).toBe(isHarmed);
    container.startedAt = clock.now();
    expect(pools.isReadOnly(container)).toBe(false);
  },
);
