import { expect, test } from 'vitest';
import { howToFreeBackupStorage, isTightForBackups } from '../../../../src/core/backups/tight-storage.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';

test.each<[string, string, number | undefined, number, boolean]>([
  ['is 85 % full', 'dir', 150, 0, true],
  ['is less full', 'dir', 151, 151, false],
  ['has less room than its largest backup', 'nfs', 300, 301, true],
  ['is a Backup Server, which lists the full size', 'pbs', 300, 301, false],
  ['reports no figures', 'dir', undefined, 301, false],
])('whether a backup storage is tight if it %s', (_, type, free, largest, isTight) => {
  expect(isTightForBackups({ type, free, total: 1000 } as Storage, largest)).toBe(isTight);
});

test.each([
  ['dir', /never a guest’s newest good one.*Prune group/],
  ['pbs', /never a guest’s newest good one.*On the Backup Server.*garbage collection/],
])('the way to make room on %s spares the newest good backup', (type, says) => {
  expect(howToFreeBackupStorage({ type })).toMatch(says);
});
