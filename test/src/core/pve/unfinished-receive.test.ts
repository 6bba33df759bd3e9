import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { showRollbacksLine } from '../../../../src/core/pve/unfinished-receive.ts';

test.each([
  ['zfs rollback -r -- rpool/data/vm-102-disk-1@__replicate_102-0_1798861568__', true],
  ['zfs recv -F -x encryption -- rpool/data/subvol-102-disk-0', true],
  ['zfs recv -F -- rpool/data/subvol-1020-disk-0', false],
  ['zfs snapshot rpool/data/vm-102-disk-1@daily', false],
])('the check of the disks of 102 shows "%s": %s', (entry, isShown) => {
  const script = `zpool() { echo '2027-01-02.04:03:00 ${entry}'; }; ${showRollbacksLine(102)}`;
  expect(spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout.includes(entry)).toBe(isShown);
});
