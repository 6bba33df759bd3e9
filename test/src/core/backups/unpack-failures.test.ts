import { expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { ARCHIVE_DAMAGED, blamesArchive, resultOfUnpacking } from '../../../../src/core/backups/unpack-failures.ts';

const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'vm-100-disk-0');
const CUT_SHORT = 'tar: Unexpected EOF in archive';

test.each([
  "c.zst : Decoding error (36) : Restored data doesn't match checksum",
  't.zst : Read error (39) : premature end',
  'gzip: c.gz: invalid compressed data--crc error',
  'lzop: c.lzo: Compressed data violation',
  'vma: restore failed - wrong vma extent header chechsum',
  'restore failed: cannot find chunk with digest ab12',
  CUT_SHORT,
])('the archive is to blame for “%s”', (line) => {
  expect(blamesArchive([...LVM_ADVICE, 'extracting archive', line, "command 'tar xpf -' failed: exit code 2"])).toBe(
    true,
  );
});

test.each([
  ['the storage is full', ['tar: ./x: Cannot write: No space left on device', CUT_SHORT]],
  ['the task was stopped', [CUT_SHORT, "command 'tar xpf -' failed: interrupted by signal"]],
  ['the unpacker was killed', [CUT_SHORT, 'tar: Child died with signal 9']],
  ['the NAS went away', ['gzip: stdin: Stale file handle', CUT_SHORT]],
  ['memory ran out', ['a.zst : Decoding error (36) : Allocation error : not enough memory']],
  ['the log names no cause', ["command 'tar xpf -' failed: exit code 2"]],
])('the archive is not blamed when %s', (_, log) => {
  expect(blamesArchive([...LVM_ADVICE, ...log])).toBe(false);
});

const volid = 'pbs:backup/vm/200/2027-01-12T01:30:00Z';

// biome-ignore format: this is a table
test.each([
  ['a restore that is done', 'guest-restored', { state: 'done', ours: true }, { volid, passed: true, at: 1 }],
  ['an overwrite that is done', 'guest-replaced', { state: 'done', ours: true }, { volid, passed: true, at: 1 }],
  ['a restore that somebody else has done', 'guest-restored', { state: 'done', ours: false }, undefined],
  ['a restore that failed on its archive', 'guest-restored', { state: 'failed', ours: true, result: ARCHIVE_DAMAGED }, { volid, passed: false, at: 2 }],
  ['a restore that failed on a full disk', 'guest-restored', { state: 'failed', ours: true }, undefined],
  ['a step that unpacks no backup', 'guest-exists', { state: 'done', ours: true }, undefined],
])('what is remembered about the backup after %s', (_, kind, step, result) => {
  const planned = { call: { method: 'POST', path: '/nodes/ovh1/qemu', params: { archive: volid } }, probe: { kind } };
  expect(resultOfUnpacking(planned as never, { ...step, startedAt: 1000, endedAt: 2000 } as never, 3000)).toEqual(result);
});
