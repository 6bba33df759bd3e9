import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { DEFAULT_TASK_POLLING, followTask, listGuestTasks } from '../../../adapters/proxmox/tasks.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { create, created, ofCreate, openWriter, params } from './writer-on-cluster.ts';

test.each([99, 100, 1000, 1500])('a guest’s create is found behind %i later tasks', async (later) => {
  const upid = (type: string, start: number) =>
    `UPID:ovh1:00000001:00000001:${start.toString(16)}:${type}:104:root@pam:`;
  const create = upid('vzcreate', 1_700_000_000);
  const rows = [...Array.from({ length: later }, (_, n) => upid('vzsnapshot', 1_700_009_000 - n)), create];
  const client = {
    get: async ({ query }: ApiRead) => ({
      data: rows.slice(0, Number(query?.['limit'])).map((one) => ({ upid: one })),
    }),
    attempt: () => ({}),
  } as unknown as ReadOnlyClient;
  expect(await listGuestTasks(client, 'ovh1', 104, ['vzcreate'], 0)).toEqual([create]);
});

describe.each(['8.4', DEFAULT_PVE] as const)('changes on a cluster of %s', (pve) => {
  test('a task with warnings has succeeded', async () => {
    const { world, probe, done } = await openWriter(pve);
    world.sim.onTask(ofCreate, { warnings: ['one', 'two'] });
    expect((await done(create.call)).end).toMatchObject({ ok: true, warnings: 2, exit: 'WARNINGS: 2' });
    expect((await probe(created)).state).toBe('done');
  });

  test('a task that fails says why, and leaves nothing', async () => {
    const { world, probe, done } = await openWriter(pve);
    world.sim.dropTemplate(params.ostemplate);
    const { end } = await done(create.call);
    expect(end).toMatchObject({ ok: false, killed: false });
    expect(end.exit).toContain('does not exist');
    expect(await probe(created)).toMatchObject({ state: 'absent' });
  });

  test('a task survives that its node cannot be asked for a while', async () => {
    const { world, cluster } = await openWriter(pve);
    const { upid } = await cluster.writer.send(create.call);
    world.sim.failNext({ path: '/nodes/ovh1/tasks', times: 3 }, { status: 595, reason: 'No route to host', body: '' });
    world.sim.failNext(
      { path: '/nodes/ovh1/tasks' },
      { status: 400, reason: 'Parameter verification failed.', body: { data: null, errors: { upid: 'no such task' } } },
    );
    expect((await cluster.writer.followTask(upid!)).ok).toBe(true);
  });

  test('a task whose node stays away is in doubt after two minutes', async () => {
    const { world, cluster, done } = await openWriter(pve);
    const { upid } = await done(create.call);
    await world.sim.unplug('ovh1');
    const before = world.clock.waited;
    expect(await failureOf(cluster.writer.followTask(upid))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
    expect(world.clock.waited - before).toBeGreaterThanOrEqual(115_000);
    expect(world.clock.waited - before).toBeLessThan(130_000);
  });

  test('a task of another token is not ours to follow', async () => {
    const { world, done } = await openWriter(pve);
    const { upid } = await done(create.call);
    const stranger = world.connect({ token: 'nobody@pve!none' });
    expect(await failureOf(stranger.writer.followTask(upid))).toMatchObject({ kind: 'in-doubt', status: 403 });
    expect(await failureOf(stranger.writer.followTask('UPID:no'))).toMatchObject({ kind: 'internal', sent: 'unknown' });
  });

  test('a long log is read to its end', async () => {
    const { world, cluster, done } = await openWriter(pve);
    const warnings = Array.from({ length: 700 }, (_, index) => `line ${index}`);
    world.sim.onTask(ofCreate, { warnings });
    const { upid } = await done(create.call);
    const lines: string[] = [];
    await cluster.writer.followTask(upid, (line) => lines.push(line));
    expect(lines.length).toBeGreaterThan(700);
    expect(lines.at(-1)).toMatch(/^TASK WARNINGS/);
  });

  test('what a hook script prints into the log is masked', async () => {
    const { world, done } = await openWriter(pve);
    world.sim.onTask(ofCreate, { warnings: ['hook: DB_PASSWORD=hunter2secret'] });
    const { end } = await done(create.call);
    expect(end.warned).toEqual(['hook: DB_PASSWORD=***secret-1***']);
    expect(JSON.stringify(end)).not.toContain('hunter2');
  });

  test('the status of a failed task is masked as its log is', async () => {
    const { world, done } = await openWriter(pve);
    world.sim.onTask(ofCreate, { fail: "command 'hook.sh --password hunter2secret' failed: exit code 1" });
    const { end } = await done(create.call);
    expect(end.exit).toContain("command 'hook.sh --password ***secret-1***' failed: exit code 1");
    expect(JSON.stringify(end)).not.toContain('hunter2');
  });
});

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
)('however the polls divide a log, nothing is passed on of %s', async (_, secret) => {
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
