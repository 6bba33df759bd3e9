import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { explainTask, logTail } from '../../../../handlers/task/reading/causes-and-log.ts';
import { findPastedUpid } from '../../../../src/core/pve/task-handle.ts';
import { readUpid } from '../../../../src/core/pve/upid.ts';
import { maskLogLines } from '../../../../src/core/text/outside-text.ts';
import { runInOneGo } from '../../../../src/core/waiting/give-way.ts';

const UPID = 'UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzstart:100:root@pam:';
const taskWith = (exit: string, lines: readonly string[]) => ({
  ...readUpid(UPID)!,
  upid: UPID,
  exit,
  lines: runInOneGo(maskLogLines(lines)),
});

test.each([UPID, UPID.slice(0, -1), `\`${UPID}\``, `(${UPID}).`, UPID.replace(':100:', '💯')])(
  '%s is that task',
  (text) => {
    expect(findPastedUpid(text)).toBe(UPID);
  },
);

test('a recorded failure begins with what Proxmox said of it', () => {
  const file = new URL('../../../fixtures/recordings/pve/8.4/snap_dir_unsupported_task_log.json', import.meta.url);
  const lines = [...readFileSync(file, 'utf8').matchAll(/"t": ?"([^"]*)"/g)].map(([, line = '']) => line);
  const exit = lines.at(-1)!.replace('TASK ERROR: ', '');
  expect(explainTask(taskWith(exit, lines))[0]).toBe('snapshot feature is not available');
});

test('the progress of a download does not stand before the reason why it failed', () => {
  const exit = "checksum mismatch: got '1b7a' != expect 'bbbb'";
  const log = ['     0K      100%  312M=0.001s', 'calculating checksum...', `TASK ERROR: ${exit}`];
  expect(explainTask(taskWith(exit, log))).toEqual([exit]);
});

test('the last words of a program stand before an exit code that explains nothing', () => {
  const [said, exit] = ["qemu-img: unrecognized option '-n'", "command 'qemu-img dd -n' failed: exit code 1"];
  expect(explainTask(taskWith(exit, [said, `TASK ERROR: ${exit}`]))).toEqual([said, exit]);
});

const backupOf = (vmid: number) => [
  `INFO: Starting Backup of VM ${vmid} (lxc)`,
  `INFO: Finished Backup of VM ${vmid} (00:00:01)`,
];

test('a job that fails after all its guests were backed up begins with why', () => {
  const cause = "command '/usr/local/bin/copy-offsite job-end' failed: exit code 23";
  const log = [...backupOf(103), ...backupOf(104), `ERROR: ${cause}`, 'TASK ERROR: job errors'];
  const said = explainTask({ ...taskWith('job errors', log), type: 'vzdump' });
  expect(said).toEqual([cause, 'job errors', '2 of 2 guests backed up.']);
});

test('somebody who sees one guest of a failed job learns that it was backed up', () => {
  const task = {
    ...taskWith('an error that may be about other guests', backupOf(103)),
    type: 'vzdump',
    gap: 'Withheld.',
  };
  expect(explainTask(task)).toEqual([task.exit, '1 of 1 guest backed up, in the part of the log that is known here.']);
});

test('a task that was killed has no result', () => {
  expect(explainTask(taskWith('unexpected status', []))[0]).toContain('What it did is unknown');
});

test('no part of a long private key or of a raw line is in the end of a log', () => {
  const key = ['-----BEGIN PRIVATE KEY-----', ...Array(50).fill('QUJD'.repeat(16)), '-----END PRIVATE KEY-----'];
  const tail = logTail(taskWith('OK', [...key, 'lxc.environment: A=hunter2', 'TASK OK'])).join('\n');
  expect(tail).not.toMatch(/QUJD|hunter2/);
  expect(tail).toContain('TASK OK');
});

test('no line of a key that a hook has printed becomes the cause or stands in the end of the log', () => {
  const key = ['-----BEGIN PGP PRIVATE KEY BLOCK-----', ...Array(200).fill('INFO: HUNTER2x'), 'INFO: =HUNTER2x'];
  const exit = "command '/usr/local/bin/hook' failed: exit code 1";
  const task = taskWith(exit, [...key, '-----END PGP PRIVATE KEY BLOCK-----', `TASK ERROR: ${exit}`]);
  expect([...explainTask(task), ...logTail(task)].join('\n')).not.toContain('HUNTER2');
  expect(logTail(task).at(-1)).toContain(exit);
});
