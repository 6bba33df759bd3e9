import { expect, test } from 'vitest';
import { hasDiskFailed, readPoolDisks } from '../../../../../src/monitoring/systems/zfs-pools/disks.ts';
import { gravestPoolFinding } from '../../../../../src/monitoring/systems/zfs-pools/findings.ts';

test('a disk of a pool in an unknown state is not sound', () => {
  const disks = ['ONLINE', 'AVAIL', 'DRAINING'].map((state) => ({ name: '/dev/sda', state }));
  expect(readPoolDisks(disks, '').map(hasDiskFailed)).toEqual([false, false, true]);
  const pool = { node: 'ovh1', name: 'tank', health: 'DEGRADED', scan: '', disks: readPoolDisks(disks.slice(2), '') };
  expect(gravestPoolFinding(pool)?.title).toBe('ZFS pool DEGRADED: tank on ovh1, sda is DRAINING');
});
