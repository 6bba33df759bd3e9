import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { replayMessages } from '../../../src/cli/replay-messages.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

const failover = join(import.meta.dirname, '../../fixtures/recordings/events/ha/ha-01-node-power-loss.json');

test('a replay prints the messages of each channel, in the time of the servers', async () => {
  const out: string[] = [];
  const print = (text: string) => out.push(text);
  await replayMessages([failover], undefined, { line: print, complain: print });
  const text = out.join('\n');
  expect(text).toMatch(new RegExp(String.raw`^11-12 10:39:\d\d {2}\S+:alerts\n {4}${NODE_UNREACHABLE}: ovh2`));
  expect(text).toMatch(/\(edited\)\n {4}Failover from ovh2: 103 robotoff and 110 metabase run on ovh3\n/);
  expect(text).toContain('[Acknowledge] [Snooze 1 h…]');
});

test('a replay refuses a config without a cluster, and says what to do', async () => {
  const config = configSchema.parse({ clusters: {} });
  const ignore = () => undefined;
  await expect(replayMessages([failover], config, { line: ignore, complain: ignore })).rejects.toMatchObject({
    failure: {
      kind: 'bad-input',
      what: 'Nothing was replayed',
      why: expect.stringContaining('the config has no cluster'),
      next: expect.stringContaining('add one under clusters:'),
    },
  });
});

test('a replay needs no config for a cluster whose name has capitals', async () => {
  const recorded = JSON.parse(readFileSync(failover, 'utf8'));
  const renamed = { ...recorded, meta: { ...recorded.meta, cluster: 'Paris' } };
  const file = openTempFolder().put('input.json', JSON.stringify(renamed));
  const out: string[] = [];
  const line = (text: string) => void out.push(text);
  await replayMessages([file], undefined, { line, complain: line });
  expect(out.join('\n')).toContain(`${NODE_UNREACHABLE}: ovh2`);
});

test('the replay shows how a message stood in the end, also where its title stayed', async () => {
  const day = 86_400;
  const start = 1_795_000_000;
  const guest = { type: 'lxc', vmid: 210, node: 'ovh1', name: 'shop', status: 'running' };
  const look = (at: number, endpoint: string, data: object[]) => ({ at, endpoint, status: 200, body: { data } });
  const archive = (at: number, storage: string, days: number) =>
    look(at, `/nodes/ovh1/storage/${storage}/content?content=backup`, [
      { volid: `${storage}:backup/ct/210/x`, vmid: 210, ctime: start - days * day },
    ]);
  const jobs = ['local', 'offsite'].map((storage) => ({ id: storage, storage, all: 1, enabled: 1, schedule: '02:00' }));
  const timeline = [
    look(start, '/cluster/resources', [guest]),
    look(start, '/cluster/backup', jobs),
    archive(start, 'local', 9),
    archive(start, 'offsite', 0),
    archive(start + 2 * day, 'local', 9),
    archive(start + 2 * day, 'offsite', 0),
    look(start + 2 * day + 120, '/cluster/resources', [guest]),
  ];
  const file = openTempFolder().put('input.json', JSON.stringify({ meta: {}, timeline }));
  const out: string[] = [];
  const line = (text: string) => void out.push(text);
  await replayMessages([file], undefined, { line, complain: line });
  expect(out.filter((text) => text.includes('Backup TOO OLD: 210 shop'))).toHaveLength(2);
  expect(out.at(-1)).toContain('(edited)');
  expect(out.at(-1)).toContain('last successful backup on offsite');
});

test('a replay explains why an alert would not be posted in a channel', async () => {
  const alerts = [{ slack: 'C1' }, { slack: 'C2', kinds: ['backup-*'] }];
  const config = configSchema.parse({ clusters: { off: { urls: ['https://127.0.0.1:8006'], token: 't', alerts } } });
  const out: string[] = [];
  const line = (text: string) => void out.push(text);
  await replayMessages([failover], config, { line, complain: line });
  expect(out.join('\n')).toContain(`slack:C1\n    ${NODE_UNREACHABLE}: ovh2`);
  expect(out.join('\n')).toContain('slack:C2: the kinds of this channel do not name it');
});
