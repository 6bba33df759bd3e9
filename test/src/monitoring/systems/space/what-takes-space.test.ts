import { describe, expect, test } from 'vitest';
import { container, GIB, node, POOLS, pool, SpaceDriver, storage } from './space-driver.ts';

describe('what takes the space of a mount point', () => {
  function cardOf(path: string, measured: object): string {
    const watch = new SpaceDriver({ withAgent: ['pve1'] });
    const mp0 = { volume: 'mp0', path, storage: 'tank', used: 19 * GIB, free: GIB, reserved: 0 };
    watch.lists(node(), container(101, 5));
    expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [mp0] }] })).toEqual([]);
    expect(watch.asked).toContain('ssh:pve1/holders');
    const folders = [{ name: '/var/log', bytes: 4 * GIB }];
    watch.sees('ssh:pve1/holders', { pools: [], root: [], containers: [{ vmid: 101, folders, ...measured }] });
    return watch.last.text;
  }
  const logs = (gib: number) => ({ mounts: [{ volume: 'mp0', folders: [{ name: '/data/log', bytes: gib * GIB }] }] });

  test('is named, with a line to type where that explains less than half', () => {
    expect(cardOf('/data', logs(17))).toMatch(/\nLarge folders: \/data\/log \(17 GiB\)\.\nNext: [^\n]*$/);
    expect(cardOf('/data', logs(3))).toMatch(/\(3 GiB\)\.\nThe bot does not know what takes the rest\.\n.*\npct exec/);
  });

  test('is unknown to an older node program, and no path puts a command into the line', () => {
    expect(cardOf('/my data', {}).split('\n').slice(1)).toEqual([
      'The bot does not know what takes the space.',
      'Next: delete files on it, or make it larger.',
      "pct exec 101 -- du -xh -d 2 '/my data' | sort -h | tail  # on pve1",
    ]);
    expect(cardOf('/a;reboot', {})).not.toContain('pct exec');
  });
});

test('the card says so if the node could not measure what takes the space', () => {
  const watch = new SpaceDriver({ withAgent: ['pve1'] });
  watch.sees(POOLS, [pool('tank', 10, 100)]);
  watch.lists(node(), storage('tank', 95, 100), container(101, 1));
  watch.sees('ssh:pve1/holders', { pools: null, root: null, containers: [{ vmid: 101, folders: null }] });
  expect(watch.last.text).toContain('The node could not measure what takes the space in the pool.');
});

test('the card waits for the node to say what takes the space', () => {
  const watch = new SpaceDriver({ withAgent: ['pve1'] });
  watch.sees(POOLS, [pool('tank', 10, 100)]);
  expect(watch.lists(node(), storage('tank', 95, 100), container(101, 1))).toEqual([]);
  expect(watch.asked).toContain('ssh:pve1/holders');
  const guests = [{ vmid: 101, bytes: 30 * GIB }];
  const tank = { name: 'tank', snapshots: 20 * GIB, guests, sets: [{ name: 'tank/media', bytes: 65 * GIB }] };
  watch.sees('ssh:pve1/holders', { pools: [tank], root: [], containers: [] });
  expect(watch.last.text).toContain(
    'Largest guests: 101 ct101 (30 GiB).\nLargest data sets that belong to no guest: tank/media (65 GiB).\nSnapshots hold 20 GiB.',
  );
  expect(watch.asked).not.toContain('ssh:pve1/holders');
});
