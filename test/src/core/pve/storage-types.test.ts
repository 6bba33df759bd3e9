import { expect, test } from 'vitest';
import { lacksOwnSnapshots } from '../../../../src/core/pve/disk-formats.ts';
import { hasTrait, isKnownStorageType } from '../../../../src/core/pve/storage-types.ts';

const snapshotsOf = (type: string) => ({
  has: hasTrait(type, 'snapshots'),
  lacks: lacksOwnSnapshots({ id: 'store', type, content: [], shared: false, active: true }),
});

test.each(['zfspool', 'zfs', 'btrfs', 'rbd', 'lvmthin'])('%s takes snapshots itself', (type) => {
  expect(snapshotsOf(type)).toEqual({ has: true, lacks: false });
});

test.each(['dir', 'nfs', 'cifs', 'glusterfs', 'lvm'])('%s has snapshots only with qcow2', (type) => {
  expect(snapshotsOf(type)).toEqual({ has: false, lacks: true });
});

test.each(['drbd', 'constructor', ''])('the unknown type "%s" is neither promised nor denied snapshots', (type) => {
  expect(isKnownStorageType(type)).toBe(false);
  expect(snapshotsOf(type)).toEqual({ has: false, lacks: false });
});
