import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('does not call guests of a dead node stopped', async () => {
    const world = await openCluster(pve);
    await world.sim.unplug('ovh4');
    const guests = await world.connect().reader().guests();
    expect(guests.filter(({ node }) => node === 'ovh4').map(({ status }) => status)).toEqual(['unknown', 'unknown']);
    expect(guests.find(({ vmid }) => vmid === 101)?.status).toBe('running');
  });

  test('tells a guest in full', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    const detail = await view.guestDetail({ vmid: 103, node: 'ovh2', type: 'lxc' });
    expect(detail).toMatchObject({
      vmid: 103,
      name: 'nutrition',
      status: 'running',
      protection: true,
      hastate: 'started',
    });
    expect(detail.mac).toMatch(/^([0-9A-F]{2}:){5}[0-9A-F]{2}$/);
    expect(detail.volumes).toEqual([
      {
        key: 'rootfs',
        volid: 'local-zfs:subvol-103-disk-0',
        storage: 'local-zfs',
        size: '32G',
        bytes: 32 * 1024 ** 3,
        owner: 103,
        replicate: true,
        mountpoint: '/',
      },
    ]);
    expect(detail.digest).toMatch(/^[0-9a-f]{40}$/);
    expect(await failureOf(view.guestDetail({ vmid: 103, node: 'ovh1', type: 'lxc' }))).toMatchObject({
      kind: 'not-found',
    });
  });

  test('tells snapshots, the oldest first, without the pseudo one, and whether there can be any', async () => {
    const world = await openCluster(pve);
    const connection = world.connect();
    const guest = { vmid: 120, node: 'ovh4', type: 'lxc' } as const;
    expect(await connection.reader().snapshots(guest)).toEqual({ all: [] });
    expect(await connection.reader().canSnapshot(guest)).toBe(true);
    const config = {};
    world.sim.world.guest(120)!.snapshots = [
      { name: 'v2', snaptime: 2_000, description: 'bascule:r1\n', parent: 'v1', snapstate: 'prepare', config },
      { name: 'a-later', snaptime: 1_000, description: '', parent: 'v1', config },
      { name: 'v1', snaptime: 1_000, description: '', config },
    ];
    world.sim.world.guest(120)!.parent = 'v1';
    world.sim.world.guest(120)!.config['mp0'] = '/mnt/data,mp=/data';
    const view = connection.reader();
    expect(await view.snapshots(guest)).toEqual({
      base: 'v1',
      all: [
        { name: 'v1', at: 1_000, description: '', usable: true, memory: false },
        { name: 'a-later', at: 1_000, description: '', usable: true, memory: false, parent: 'v1' },
        { name: 'v2', at: 2_000, description: 'bascule:r1', usable: false, memory: false, parent: 'v1' },
      ],
    });
    expect(await view.canSnapshot(guest)).toBe(false);
  });
});
