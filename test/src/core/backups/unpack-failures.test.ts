import { expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { blamesArchive } from '../../../../src/core/backups/unpack-failures.ts';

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
