import { expect, test } from 'vitest';
import {
  describeFillLimit,
  judgeRestoreRoom,
  leastDataOf,
  needOfRestore,
  OVERWRITE_FILL_LIMIT,
  type RoomVerdict,
  roomForRestores,
  storageOfRestoredDisk,
} from '../../../../src/core/backups/restore-room.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';

const [FILE, VM_ON_SERVER, CT_ON_SERVER] = ['nas:backup/a.vma.zst', 'pbs:backup/vm/1/x', 'pbs:backup/ct/1/x'];
type Restore = readonly [volid: string, listed: number, disk: number];

// biome-ignore format: this is a table
test.each<[string, string, number | undefined, Restore[], RoomVerdict | undefined, number?]>([
  ['the whole disk stays below the limit', 'lvmthin', 550, [[FILE, 100, 500]], 'fits'],
  ['the whole disk would cross it', 'lvmthin', 549, [[FILE, 100, 500]], 'may-not-fit'],
  ['the archive just stays below it', 'zfspool', 150, [[FILE, 100, 500]], 'may-not-fit'],
  ['the archive alone crosses it', 'zfspool', 149, [[FILE, 100, 500]], 'does-not-fit'],
  ['an overwrite may go further', 'lvmthin', 110, [[FILE, 100, 500]], 'may-not-fit', OVERWRITE_FILL_LIMIT],
  ['a Backup Server lists a VM at its full size', 'lvmthin', 60, [[VM_ON_SERVER, 500, 500]], 'may-not-fit'],
  ['the storage is beyond the limit already', 'lvmthin', 49, [[VM_ON_SERVER, 500, 500]], 'does-not-fit'],
  ['a Backup Server lists what a container holds', 'lvmthin', 60, [[CT_ON_SERVER, 100, 500]], 'does-not-fit'],
  ['a disk has no limit', 'zfspool', 150, [[FILE, 100, 0]], 'fits'],
  ['two fit only by themselves', 'lvmthin', 200, [[FILE, 100, 100], [FILE, 100, 100]], 'does-not-fit'],
  ['two may grow too much together', 'lvmthin', 200, [[FILE, 10, 100], [FILE, 10, 100]], 'may-not-fit'],
  ['thick LVM is filled to the last byte', 'lvm', 500, [[FILE, 100, 500]], 'fits'],
  ['thick LVM lacks a byte', 'lvm', 499, [[VM_ON_SERVER, 500, 500]], 'does-not-fit'],
  ['the storage reports no figures', 'lvmthin', undefined, [[FILE, 100, 500]], undefined],
])('the room on a storage of 1000 when %s', (_, type, free, restores, verdict, limit) => {
  const storage = { type, free, total: 1000 } as Storage;
  const needs = restores.map(([volid, size, disk]) => needOfRestore(storage, disk, leastDataOf({ volid, size })));
  expect(judgeRestoreRoom(storage, needs, limit)).toBe(verdict);
});

test.each<[Record<string, string>, string]>([
  [{}, 'own'],
  [{ storage: 'given' }, 'given'],
  [{ storage: 'given', rootfs: 'for-it:8,acl=1' }, 'for-it'],
])('with the parameters %o, a disk goes to %s', (params, storage) => {
  expect(storageOfRestoredDisk(params, { key: 'rootfs', storage: 'own' } as never)).toBe(storage);
});

test.each<[number, number | undefined, number, RegExp]>([
  [100, undefined, 5, /at 95.%/],
  [1024, undefined, 51.2, /at 95.%/],
  [4000, undefined, 51.2, /with 51.*GiB left/],
  [40_000, OVERWRITE_FILL_LIMIT, 10.24, /with 10.*GiB left/],
])(
  'a thin storage of %d GiB, with the limit %s, keeps %d GiB free, and the plan says so',
  (size, limit, kept, says) => {
    const storage = { type: 'zfspool', free: 100 * GIB, total: size * GIB } as Storage;
    expect(roomForRestores(storage, limit)! / GIB).toBeCloseTo(100 - kept);
    expect(describeFillLimit(storage, limit)).toMatch(says);
  },
);
