import { expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { maskRawLxcLineInLog } from '../../../../src/core/pve/raw-lxc-lines.ts';
import { TaskFindings } from '../../../../src/core/pve/task-findings.ts';

const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'vm-110-disk-0');

function heard(log: readonly string[]): TaskFindings {
  const findings = new TaskFindings();
  for (const line of log) findings.readLine(line);
  return findings;
}

const timed = (lines: readonly string[]) => lines.map((line) => `2026-12-22 19:23:38 ${line}`);

test.each<[string, readonly string[], string, readonly string[]]>([
  [
    'a move, far above the end of its log',
    timed([
      'shutdown CT 106',
      "can't migrate local volume 'local-zfs:subvol-999-disk-0': owned by other guest (owner = 999)",
      "ERROR: can't migrate CT - check log",
      ...Array.from({ length: 100 }, () => 'cleaning up'),
      "ERROR: found stale volume copy 'local-zfs:subvol-106-disk-0' on node 'pve2'",
      "ERROR: migration aborted (duration 00:00:03): can't migrate CT - check log",
    ]),
    'migration aborted',
    ["can't migrate local volume 'local-zfs:subvol-999-disk-0': owned by other guest (owner = 999)"],
  ],
  [
    'a move that never began',
    timed(["ERROR: migration aborted (duration 00:00:00): storage 'fast' is disabled"]),
    'migration aborted',
    ["storage 'fast' is disabled"],
  ],
  [
    'a backup, in the words of the program that gave up',
    [
      'INFO: CT Name: error-pages',
      'INFO: zstd: error 70 : Write error : No space left on device',
      "ERROR: Backup of VM 102 failed - command 'tar' failed: exit code 70",
      'INFO: Failed at 2026-12-22 02:31:00',
      'INFO: Backup job finished with errors',
      'TASK ERROR: job errors',
    ],
    'job errors',
    ['zstd: error 70 : Write error : No space left on device'],
  ],
  [
    'a start, where nothing reads like an error',
    ['pre-start: /srv is not mounted', "TASK ERROR: startup for container '102' failed"],
    "startup for container '102' failed",
    ['pre-start: /srv is not mounted'],
  ],
])('the cause is found of %s', (_, log, exit, cause) => {
  expect(heard(log).cause(exit)).toEqual(cause);
  expect(heard([...LVM_ADVICE, ...log]).cause(exit)).toEqual(cause);
});

test('a warning of several lines is kept whole, without the passwords in it', () => {
  const rule = '-'.repeat(32);
  const log = [
    'WARN: skipping custom lxc options:',
    rule,
    'lxc.idmap: u 0 1 2',
    'lxc.environment: PW=hunter2',
    rule,
    'done',
  ];
  expect(heard(log.map(maskRawLxcLineInLog)).warnings).toEqual([
    'skipping custom lxc options:',
    'lxc.idmap: u 0 1 2',
    'lxc.environment: (hidden)',
  ]);
});

// biome-ignore format: one case on each line
test.each<[string, string, string | undefined]>([
  ['a file system that did not grow', "Failed to update the container's filesystem: command 'resize2fs /dev/rbd0' failed: exit code 1", 'its file system has not'],
  ['a failed thaw after a snapshot', 'guest-fsfreeze-thaw problems - VM 200 not running', 'may still be frozen'],
  ['a failed thaw in a backup', "ERROR: VM 200 qmp command 'guest-fsfreeze-thaw' failed - got timeout", 'may still be frozen'],
  ['a failed thaw after a clone', 'unable to thaw guest filesystem - Input/output error', 'may still be frozen'],
  ['a container that stays off after its backup', "startup for container '102' failed", 'did not start again'],
  ['a thaw that is tried again', "thawing guest filesystem failed - VM 200 qga command 'guest-fsfreeze-thaw' failed - got timeout", undefined],
  ['the announcement of a thaw', "issuing guest agent 'guest-fsfreeze-thaw' command", undefined],
  ['the error that ends a start', "TASK ERROR: startup for container '102' failed", undefined],
  ['a file system that has grown', 'The filesystem on /dev/rbd0 is now 4718592 (4k) blocks long.', undefined],
])('a line without WARN is a warning only for a failure that the task survives: %s', (_, line, meaning) => {
  const { uncountedWarnings, warnings } = heard(['WARN: counted', line, line]);
  expect(uncountedWarnings).toEqual(meaning ? [expect.stringContaining(meaning)] : []);
  expect(uncountedWarnings.every((warning) => warning.endsWith(line))).toBe(true);
  expect(warnings).toEqual([...uncountedWarnings, 'counted']);
});
