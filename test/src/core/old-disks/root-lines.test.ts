import { expect, test } from 'vitest';
import type { OldDiskData } from '../../../../src/core/old-disks/judge.ts';
import { freeKeptDiskLines } from '../../../../src/core/old-disks/root-lines.ts';
import { OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

function lineFor(holds: OldDiskData, until?: number, type: 'lxc' | 'qemu' = 'lxc', unusedKeys = {}) {
  const disk = { volid: OLD_DISK, vmid: 103, holds, ...(until !== undefined && { until }) };
  const [line = ''] = freeKeptDiskLines({ aside: setAside({ type }), volids: [OLD_DISK], unusedKeys }, [disk], 'UTC');
  return line.split('   # ');
}

// biome-ignore format: this is a table
test.each([
  ['frees a disk only while the config does not name it', 'lxc', {}, `grep -qsF ${OLD_DISK} /etc/pve/lxc/103.conf || pvesm free ${OLD_DISK}`],
  ['deletes an unused one by its key, while that names it', 'qemu', { [OLD_DISK]: 'unused1' }, `grep -qxF 'unused1: ${OLD_DISK}' /etc/pve/qemu-server/103.conf && qm set 103 --delete unused1`],
] as const)('root’s line %s', (_, type, unusedKeys, line) => {
  expect(lineFor({ kind: 'unknown' }, 0, type, unusedKeys)[0]).toBe(line);
});

// biome-ignore format: this is a table
test.each<[OldDiskData, number | undefined, string]>([
  [{ kind: 'only-copy' }, 7200, 'the only copy'],
  [{ kind: 'unknown' }, 7200, 'may be the only copy'],
  [{ kind: 'last-hours', since: 3600 }, undefined, 'may be the only copy'],
  [{ kind: 'last-hours', since: 3600 }, 7200, 'only it has the changes from Thu 1 Jan 01:00 until Thu 1 Jan 02:00'],
  [{ kind: 'last-hours', since: undefined }, 7200, 'only it has the changes from the backup until Thu 1 Jan 02:00'],
])('the line for a disk that holds %j until %s says “%s”', (holds, until, remark) => {
  expect(lineFor(holds, until)[1]).toBe(remark);
});
