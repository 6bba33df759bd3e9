import { expect, test } from 'vitest';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';
import { type FillScene, mustStopForRoom, type WritingRestore } from '../../../../src/runs/guards/full-storage.ts';

const at = (percent: number, more: Partial<Storage> = {}) => ({
  storage: { id: 'tank', type: 'lvmthin', active: true, total: 1000, free: 1000 - percent * 10, ...more } as Storage,
});
const restore = (more: Partial<WritingRestore> = {}): WritingRestore => ({
  kind: 'restore',
  mayNotFit: false,
  fullSize: 10,
  ...more,
});
const OVERWRITE = restore({ kind: 'overwrite' });
const WARNED = restore({ mayNotFit: true });
const beside = (other: Partial<WritingRestore>, percent = 95) => ({ ...at(percent), others: [restore(other)] });

// biome-ignore format: this is a table
test.each<[string, WritingRestore, Partial<FillScene>, boolean]>([
  ['a restore below the limit', restore(), at(94.9), false],
  ['a restore at the limit', restore(), at(95), true],
  ['a restore on thick LVM', restore(), at(100, { type: 'lvm' }), false],
  ['a restore on a storage that is not active', restore(), at(100, { active: false }), false],
  ['a restore on a storage without a size', restore(), at(100, { total: 0 }), false],
  ['a restore on a storage without figures', restore(), at(100, { free: undefined }), false],
  ['an overwrite below its limit', OVERWRITE, at(98.9), false],
  ['an overwrite at its limit', OVERWRITE, at(99), true],
  ['an overwrite on a storage that has not grown', OVERWRITE, { ...at(99), hasGrown: false }, false],
  ['a restore while room is coming', restore(), { ...at(98), isRoomComing: true }, false],
  ['a restore that cannot wait for it', restore(), { ...at(99), isRoomComing: true }, true],
  ['a restore beside a larger one', restore(), beside({ fullSize: 11 }), false],
  ['a restore beside an equal one', restore(), beside({}), true],
  ['a restore beside a smaller one that may not fit', restore(), beside({ fullSize: 1, mayNotFit: true }), false],
  ['one that may not fit beside a larger one', restore({ mayNotFit: true }), beside({ fullSize: 11 }), true],
  ['a restore beside a smaller test', restore({ mayNotFit: true }), beside({ kind: 'test', fullSize: 1 }), false],
  ['a test beside a larger restore', restore({ kind: 'test' }), beside({ fullSize: 11, mayNotFit: true }), true],
  ['a restore beside a larger overwrite', restore(), beside({ kind: 'overwrite', fullSize: 11 }), true],
  ['one that may not fit, with less free than twice the last growth', WARNED, { ...at(80), lastAdded: 101 }, true],
  ['one that may not fit, with just twice that free', WARNED, { ...at(80), lastAdded: 100 }, false],
  ['a fast one that fits', restore(), { ...at(80), lastAdded: 101 }, false],
  ['a fast overwrite that may not fit', { ...OVERWRITE, mayNotFit: true }, { ...at(80), lastAdded: 101 }, true],
  ['a fast one on thick LVM', WARNED, { ...at(80, { type: 'lvm' }), lastAdded: 101 }, false],
])('whether %s must stop', (_, own, scene, mustStop) => {
  expect(mustStopForRoom(own, { ...at(0), others: [], isRoomComing: false, hasGrown: true, lastAdded: 0, ...scene })).toBe(mustStop);
});
