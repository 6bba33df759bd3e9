import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { replayMessages } from '../../../src/cli/replay-messages.ts';
import { readSilences } from '../../../src/cli/replay-silences.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import { fail } from '../../../src/core/failure.ts';
import { BACKUP_FAILED } from '../../../src/core/text/common-words.ts';

const folder = mkdtempSync(join(tmpdir(), 'replay-silences-'));
afterAll(() => rmSync(folder, { recursive: true }));
const NOW = Date.UTC(2026, 11, 12);

const config = configSchema.parse({
  clusters: { home: { urls: ['https://127.0.0.1:8006'], token: 'a@pve!b=c', channels: ['alerts'] } },
});

/** The storage `nas` is away for ten minutes, on a cluster that the config does not name. */
function recording(): string {
  const rows = (status: string) => [
    { type: 'node', node: 'pve1', status: 'online' },
    { type: 'storage', storage: 'nas', node: 'pve1', status, shared: 1, content: 'backup', plugintype: 'nfs' },
  ];
  const timeline = Array.from({ length: 20 }, (_, n) => ({
    t: n * 30,
    via: 'pve1',
    endpoint: '/cluster/resources',
    status: 200,
    body: { data: rows(n < 2 ? 'available' : 'unknown') },
  }));
  return JSON.stringify({ meta: { cluster: 'other', t0: 1_797_000_000 }, timeline });
}

async function replayed(silences: Awaited<ReturnType<typeof readSilences>>, recorded = recording()) {
  const file = join(folder, 'away.json');
  writeFileSync(file, recorded);
  const out: string[] = [];
  const remarks: string[] = [];
  const to = { line: (text: string) => out.push(text), complain: (text: string) => remarks.push(text) };
  expect(await replayMessages([file], config, to, silences)).toBe(0);
  return { text: out.join('\n'), remark: remarks.join('\n') };
}

test('a replay holds back what is silenced now, also beside a bot that runs, and says so', async () => {
  const file = join(folder, 'bascule.sqlite');
  const store = await openStore({ file });
  await store.lead(() => undefined);
  const value = { id: 's1', cluster: 'home', storage: 'nas', reason: 'only on at night', by: 'oscar' };
  await store.writeRecord({ shelf: SILENCE_RECORDS, key: 's1', value, run: 'x', at: 0 }, []);
  const ended = { ...value, id: 's2', storage: 'tape', until: '20261201T000000Z' };
  await store.writeRecord({ shelf: SILENCE_RECORDS, key: 's2', value: ended, run: 'x', at: 0 }, []);
  const { text, remark } = await replayed(await readSilences(() => ({ file }), NOW));
  await store.close();
  expect(text).toContain('Not posted: storage-offline, Storage NOT AVAILABLE: nas');
  expect(text).toContain('silenced: storage nas, “only on at night”');
  expect(remark).toBe(
    'Silenced now, and so in all of this replay: storage nas. What people acknowledged or snoozed does not count here.',
  );
});

test.each([
  [() => ({ file: join(folder, 'none.sqlite') }), 'there is no store'],
  [() => fail('bad-input', { what: 'x', why: 'DB_URL is not set', next: 'y' }), 'DB_URL is not set'],
])('without its store it posts as if nothing were silenced, and says that it cannot know', async (where, why) => {
  const { text, remark } = await replayed(await readSilences(where, NOW));
  expect(text).toContain('[This is expected…]');
  expect(remark).toContain('Silences are not known: ');
  expect(remark).toContain(why);
});

test('a replay prints all warnings of a backup, also after an earlier alert about that guest', async () => {
  const t0 = 1_797_000_000;
  const answer = (t: number, endpoint: string, data: unknown) => ({
    t,
    via: 'pve1',
    endpoint,
    status: 200,
    body: { data },
  });
  const run = (t: number, status: string, ...log: string[]) => {
    const upid = `UPID:pve1:00000001:00000001:${(t0 + t).toString(16).toUpperCase()}:vzdump:101:root@pam:`;
    const lines = ['INFO: Starting Backup of VM 101 (lxc)', ...log].map((text, n) => ({ n: n + 1, t: text }));
    return [
      answer(t + 70, '/cluster/tasks', [{ upid, type: 'vzdump', starttime: t0 + t, endtime: t0 + t + 60, status }]),
      answer(t + 75, `/nodes/pve1/tasks/${encodeURIComponent(upid)}/log?start=0&limit=500`, lines),
    ];
  };
  const done = 'INFO: Finished Backup of VM 101 (00:00:41)';
  const warnings = ['a', 'b', 'c', 'd'].map((name) => `WARN: skipped file ${name}`);
  const timeline = [
    answer(0, '/cluster/tasks', []),
    ...run(100, 'job errors', 'ERROR: Backup of VM 101 failed - broken pipe', 'TASK ERROR: job errors'),
    ...run(1000, 'OK', done, 'TASK OK'),
    ...run(90_000, 'WARNINGS: 4', ...warnings, done, 'TASK WARNINGS: 4'),
  ];
  const silences = await readSilences(() => ({ file: join(folder, 'none.sqlite') }), NOW);
  const { text } = await replayed(silences, JSON.stringify({ meta: { cluster: 'home', t0 }, timeline }));
  expect(text).toContain(BACKUP_FAILED);
  expect(text).toMatch(/done with warnings.*(\n.*skipped file [a-d]){4}\n.*only in the daily report/);
});
