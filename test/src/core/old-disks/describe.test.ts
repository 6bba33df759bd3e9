import { expect, test } from 'vitest';
import { oldDisksText } from '../../../../src/core/old-disks/describe.ts';
import type { OldDisk } from '../../../../src/core/old-disks/judge.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';

// biome-ignore format: this is a table
test.each<[Partial<OldDisk>, string]>([
  [{ holds: { kind: 'last-hours', since: 4 } }, 'Only a has what it wrote from 4 until 9.'],
  [{ holds: { kind: 'last-hours', since: 4 }, type: 'lxc' }, 'Only a has what it wrote from 4 until 9, and any files that its backups exclude.'],
  [{ holds: { kind: 'last-hours', since: undefined } }, 'Only a has what it wrote from its backup (time unknown) until 9.'],
  [{ holds: { kind: 'newest', since: 4 } }, 'Only a has what it wrote from 4 until 9. The guest has not run since its restore, so that is its newest data.'],
  [{ holds: { kind: 'saved' }, type: 'lxc' }, 'The backup that followed its shutdown holds a, except any files that its backups exclude.'],
  [{ holds: { kind: 'never-used' } }, 'The guest never ran on a, which has nothing that it wrote.'],
  [{ holds: { kind: 'only-copy' } }, 'a is the only copy of its data until 9: no backup holds it.'],
  [{ holds: { kind: 'maybe-newer', since: 4 } }, 'a may be newer than the backup of 103 from 4.'],
  [{ holds: { kind: 'leftover' } }, 'a stayed when 103 was destroyed.'],
  [{}, 'a may be the only copy of its data until 9: whether a backup holds it is unknown.'],
])('an old disk with %j is told as: %s', (change, expected) => {
  const disk: OldDisk = { volid: 'a', vmid: 103, type: 'qemu', until: 9, holds: { kind: 'unknown' }, ...change };
  expect(cardTextAsString(oldDisksText([disk], String))).toBe(expected);
});
