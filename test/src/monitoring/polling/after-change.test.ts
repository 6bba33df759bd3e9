import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { isDueAfterRun } from '../../../../src/monitoring/polling/after-change.ts';

const CHANGED = { vmids: [103], nodes: ['ovh2'], hasDeletedBackups: false };
const BACKUPS = '/nodes/ovh1/storage/pbs/content?content=backup';

test.each([
  ['/cluster/backup', DAY, true],
  ['/nodes/ovh1/replication', MINUTE, true],
  ['/nodes/ovh3/lxc/103/config', DAY, true],
  ['/nodes/ovh2/lxc/104/config', MINUTE, false],
  ['/nodes/ovh2/apt/update', undefined, true],
  ['/nodes/ovh1/apt/update', undefined, false],
  ['/nodes/ovh2/disks/zfs', MINUTE, false],
  ['ssh:ovh2/space', 15 * MINUTE, true],
  ['ssh:ovh1/space', 15 * MINUTE, false],
  ['ssh:ovh2/drives', DAY, false],
  [BACKUPS, undefined, false],
])('after a change of 103 on ovh2, %s (every %s s) is asked at once: %s', (endpoint, every, isDue) => {
  expect(isDueAfterRun(CHANGED, endpoint, every)).toBe(isDue);
});

test('backups are listed again after a run that has deleted some', () => {
  expect(isDueAfterRun({ ...CHANGED, hasDeletedBackups: true }, BACKUPS)).toBe(true);
});
