import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { explainTask, maskedLogTail } from '../../../handlers/task/reading/causes.ts';
import { findPastedUpid } from '../../../src/core/pve/task-handle.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';

const UPID = 'UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzstart:100:root@pam:';
const taskWith = (exit: string, lines: readonly string[]) => ({ ...readUpid(UPID)!, upid: UPID, exit, lines });

test.each([UPID, UPID.slice(0, -1), `\`${UPID}\``, `(${UPID}).`, UPID.replace(':100:', '💯')])(
  '%s is that task',
  (text) => {
    expect(findPastedUpid(text)).toBe(UPID);
  },
);

test('a recorded failure begins with what Proxmox said of it', () => {
  const file = new URL('../../recordings/pve/8.4/snap_dir_unsupported_task_log.json', import.meta.url);
  const lines = [...readFileSync(file, 'utf8').matchAll(/"t": ?"([^"]*)"/g)].map(([, line = '']) => line);
  const exit = lines.at(-1)!.replace('TASK ERROR: ', '');
  expect(explainTask(taskWith(exit, lines))[0]).toBe('snapshot feature is not available');
});

test('a task that was killed has no result', () => {
  expect(explainTask(taskWith('unexpected status', []))[0]).toContain('What it did is unknown');
});

test('no part of a long private key or of a raw line is in the end of a log', () => {
  const key = ['-----BEGIN PRIVATE KEY-----', ...Array(50).fill('QUJD'.repeat(16)), '-----END PRIVATE KEY-----'];
  const tail = maskedLogTail(taskWith('OK', [...key, 'lxc.environment: A=hunter2', 'TASK OK'])).join('\n');
  expect(tail).not.toMatch(/QUJD|hunter2/);
  expect(tail).toContain('TASK OK');
});
