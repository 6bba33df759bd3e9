import { expect, test } from 'vitest';
import {
  type ClaimOnNode,
  choosePlace,
  claimDisks,
  growthDangers,
  type PossiblePlace,
} from '../../../../handlers/guest/recover/restore-place.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';

const storage = (id: string, type: string, freeGiB: number, more: Partial<Storage> = {}): Storage => ({
  ...{ id, type, content: ['images', 'rootdir'], shared: false, active: true },
  ...{ free: freeGiB * GIB, total: 200 * GIB, ...more },
});
const [THIN, THICK, SHARED] = [
  storage('thin', 'lvmthin', 100),
  storage('thick', 'lvm', 100),
  storage('san', 'rbd', 100, { shared: true }),
];

function place(node: string, on: Storage, needsGiB: number, more: Partial<PossiblePlace> = {}): PossiblePlace {
  const disks = [{ key: 'scsi0', storage: on, least: needsGiB * GIB, most: (on === THICK ? 1 : 2) * needsGiB * GIB }];
  return {
    node,
    disks,
    memory: 4 * GIB,
    freeMemory: 10 * GIB,
    obstacle: undefined,
    drawbacks: [0],
    backupHarm: 0,
    ...more,
  };
}
const replicaOn = (node: string, memoryGiB: number): ClaimOnNode => ({ node, memory: memoryGiB * GIB, disks: [] });
const both = (on: Storage, needsGiB: number) => [place('a', on, needsGiB), place('b', on, needsGiB)];

// biome-ignore format: this is a table
test.each<[string, 'lxc' | 'qemu', PossiblePlace[], ClaimOnNode[], string | RegExp]>([
  ['restores are spread over the nodes', 'qemu', both(THIN, 10), [place('a', THIN, 10)], 'b'],
  ['a replica takes memory, and no turn of a restore', 'qemu', both(THIN, 10), [replicaOn('a', 1)], 'a'],
  ['a node that lacks something comes last', 'qemu', [place('a', THIN, 10, { drawbacks: [1] }), place('b', THIN, 10)], [place('b', THIN, 10)], 'b'],
  ['a thin pool keeps room for the guests that run', 'qemu', [place('a', THIN, 50)], [place('a', THIN, 45)], /needs at least 50 GiB.*other guests take 45 GiB. The rest is too little/],
  ['a node where it surely fits comes first', 'qemu', [place('a', THIN, 50), place('b', THICK, 50)], [place('b', THICK, 1)], 'b'],
  ['thick LVM may be filled', 'qemu', [place('a', THICK, 50)], [place('a', THICK, 45)], 'a'],
  ['a storage of the same name on another node is another', 'qemu', [place('a', THIN, 50)], [place('b', THIN, 45)], 'a'],
  ['a shared storage is counted once for all nodes', 'qemu', [place('a', SHARED, 50)], [place('b', SHARED, 45)], /san of a has 100 GiB/],
  ['a VM needs its memory', 'qemu', [place('a', THIN, 1)], [replicaOn('a', 7)], /4 GiB of memory, and a has 3 GiB left/],
  ['a container only prefers it', 'lxc', both(THIN, 1), [replicaOn('a', 7)], 'b'],
  ['and goes ahead without it', 'lxc', [place('a', THIN, 1)], [replicaOn('a', 7)], 'a'],
  ['an obstacle rules a node out', 'qemu', [place('a', THIN, 1, { obstacle: 'an old drive' })], [], /an old drive/],
])('%s', (_, type, places, earlier, wanted) => {
  const choose = () => choosePlace(type, places, earlier).node;
  if (typeof wanted === 'string') expect(choose()).toBe(wanted);
  else expect(choose).toThrow(wanted);
});

test('the approved node stays while it fits, and disks that may outgrow a storage together are a danger', () => {
  expect(choosePlace('qemu', both(THIN, 10), [], 'b').node).toBe('b');
  expect(growthDangers(place('a', THIN, 30), [])).toEqual([]);
  expect(growthDangers(place('a', THIN, 30), [place('a', THIN, 30)])).toMatchObject([{ code: 'may-not-fit' }]);
});

// biome-ignore format: this is a table
test.each<['lxc' | 'qemu', string, Storage[], string]>([
  ['lxc', 'nas:backup/x.tar.zst', [THIN, THICK], 'thin 0 to 10, thick 30 to 30'],
  ['lxc', 'pbs:backup/ct/101/x', [THIN], 'thin 2.5 to 10, thin 7.5 to 30'],
  ['lxc', 'pbs:backup/ct/101/x', [SHARED, THICK], 'thick 10 to 10, thick 30 to 30'],
  ['qemu', 'pbs:backup/vm/101/x', [SHARED, THIN], 'thin 0 to 10, thin 0 to 30'],
  ['qemu', 'pbs:backup/vm/101/x', [{ ...THIN, active: false }], ''],
])('the disks of a %s from %s take their room where the node has a storage for them', (type, volid, storages, wanted) => {
  const disks = [{ key: 'one', storage: 'thin', size: 10 * GIB }, { key: 'two', storage: 'thick', size: 30 * GIB }];
  const claims = claimDisks(type, { archived: { disks }, backup: { volid, size: 10 * GIB } } as never, storages);
  expect(claims.map(({ least, most, storage: { id } }) => `${id} ${least / GIB} to ${most / GIB}`).join(', ')).toBe(wanted);
});
