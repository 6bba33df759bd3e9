import { expect, test } from 'vitest';
import { container, GIB, node, SpaceDriver } from './space-driver.ts';

test('the disk of a container is not well because it is stopped, unknown or moved, and is no longer seen when it stays off', () => {
  const watch = new SpaceDriver();
  watch.lists(container(101, 96));
  expect(watch.lists(container(101, 0))).toEqual([]);
  expect(watch.lists(container(101, 0, 100, { status: 'stopped' }))).toEqual([]);
  expect(watch.lists(container(101, 96, 100, { node: 'pve2' }))).toEqual([]);
  expect(watch.hours(3, () => ({ type: 'lxc', vmid: 101, node: 'pve2', status: 'unknown' }))).toEqual([]);
  expect(watch.hours(2, () => container(101, 0, 100, { status: 'stopped' }))).toEqual([
    'unseen info: the disk of 101 ct101, which is stopped',
  ]);
});

test('the disk of a container that was removed is no longer seen', () => {
  const watch = new SpaceDriver();
  watch.lists(node(), container(101, 96));
  expect([...watch.lists(node()), ...watch.lists(node())]).toEqual([
    'unseen info: the disk of 101, which was removed or is hidden from the bot',
  ]);
});

test('the disk of a container at a mount point is known from the node, stays open while that fails, and is unseen once detached', () => {
  const watch = new SpaceDriver();
  const mp0 = { volume: 'mp0', path: '/srv/data', storage: 'tank', used: 19 * GIB, free: GIB, reserved: 0 };
  watch.lists(node(), container(101, 5));
  expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [mp0] }] })).toEqual([
    'opens warning: Disk 95 % full: /srv/data of 101 ct101, 19 GiB of 20 GiB',
  ]);
  expect(watch.last.offers?.[0]?.options).toEqual({ vmid: '101', disk: '+5G', volume: 'mp0' });
  expect(watch.sees('ssh:pve1/volumes', undefined, { status: 504, error: 'it hangs' })).toEqual([]);
  expect(watch.report?.unknown).toEqual(['Mount points of containers of pve1: it hangs']);
  expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101 }] })).toEqual([]);
  expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [] }] })).toEqual([
    'unseen info: mp0 of 101 ct101, which is no longer mounted for writing',
  ]);
});
