import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { DEFAULT_TASK_POLLING, followTask } from '../../../adapters/proxmox/tasks.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';

const UPID = 'UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzstart:100:root@pam:';

/** Follows a task whose log grows by one of these lists between two polls. */
async function follow(polls: readonly (readonly string[])[], exit = 'OK') {
  let seen = 1;
  const get = async ({ path, query }: ApiRead) => {
    if (path.endsWith('/status'))
      return { data: seen < polls.length ? { status: 'running' } : { status: 'stopped', exitstatus: exit } };
    const rows = polls.slice(0, seen).flatMap((lines) => lines.map((t) => ({ t })));
    return { data: rows.slice(Number(query['start'])), total: rows.length };
  };
  const client = { get, attempt: () => ({}) } as unknown as ReadOnlyClient;
  const clock = { now: () => 0, wait: async () => void seen++ };
  const heard: string[] = [];
  const end = await followTask(client, clock, DEFAULT_TASK_POLLING, UPID, (line) => heard.push(line));
  return { heard, end };
}

const body = Array.from({ length: 3 }, (_, index) => `HUNTER2x${index}`.padEnd(64, 'aB3/'));
const KEY = ['-----BEGIN RSA PRIVATE KEY-----', 'Proc-Type: 4,ENCRYPTED', '', ...body, 'HUNTER2x'];
const END = '-----END RSA PRIVATE KEY-----';

describe('however the polls divide a log, nothing is passed on', () => {
  test.each(
    Object.entries({
      'a key': [...KEY, END],
      'a key that the hook of a backup prints': [...KEY, END].map((line) => `INFO: ${line}`),
      'a key in the log of a move': [...KEY, END].map((line) => `2026-12-22 19:23:38 [ovh2] ${line}`),
      'a key behind other words': [...KEY.slice(0, -1), 'HUNTER2xaB3/aQ==', END].map(
        (line) => `Dec 22 19:23:38 web hook[7]: ${line}`,
      ),
      'a key after a certificate': ['-----BEGIN CERTIFICATE-----', '-----END CERTIFICATE-----', ...KEY, END],
      'a key of PuTTY': ['Private-Lines: 3', ...body, 'Private-MAC: 0'],
      'a login of OpenVPN': ['<auth-user-pass>', 'bob', 'HUNTER2x and more', '</auth-user-pass>'],
      'a block of YAML': ['db:', '  password: |', '    HUNTER2x and more', '    HUNTER2x', '  user: bob'],
      'a variable of Kubernetes': ['- name: DB_PASSWORD', '  value: HUNTER2x'],
    }),
  )('of %s', async (_, secret) => {
    const log = ['before', ...secret, 'after', 'TASK OK'];
    const divisions = [log.map((line) => [line])];
    for (let first = 1; first < log.length; first++)
      for (let second = first; second < log.length; second++)
        divisions.push([log.slice(0, first), log.slice(first, second), log.slice(second)]);
    for (const polls of divisions) {
      const { heard, end } = await follow(polls);
      expect(JSON.stringify([heard, end])).not.toContain('HUNTER2');
      expect(heard.join('\n')).toMatch(/^before\n.*after\nTASK OK$/s);
    }
  });
});

test('a key that never ends does not hide why the task failed in later polls', async () => {
  const exit = "startup for container '100' failed";
  const later = ['WARN: the hook was killed', 'ERROR: /srv is not mounted', `TASK ERROR: ${exit}`];
  const { heard, end } = await follow([KEY.slice(0, 4), KEY.slice(4), later], exit);
  expect(heard.join()).not.toContain('HUNTER2');
  expect(heard.slice(-3)).toEqual(later);
  expect(end).toMatchObject({ warned: ['the hook was killed'], cause: ['/srv is not mounted'] });
});

test('checksums after a key, and the lines of a certificate, stay readable', async () => {
  const sums = ['a', 'b'].map((text) => createHash('sha256').update(text).digest('hex'));
  const certificate = [['-----BEGIN CERTIFICATE-----'], body, ['-----END CERTIFICATE-----']];
  const { heard } = await follow([KEY, [END], sums, ...certificate]);
  expect(heard.slice(-7)).toEqual([...sums, ...certificate.flat()]);
});

test('recorded logs come through as they are, a line at a time', async () => {
  const folder = join(import.meta.dirname, '../../fixtures/recordings/pve');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('log.json'));
  expect(files.length).toBeGreaterThan(10);
  for (const file of files) {
    const rows = readFileSync(join(folder, file), 'utf8').matchAll(/"t": ?("(?:[^"\\]|\\.)*")/g);
    const { heard } = await follow([...rows].map(([, text = '']) => [JSON.parse(text)]));
    expect(heard.join('\n'), file).not.toContain('***secret');
  }
});
