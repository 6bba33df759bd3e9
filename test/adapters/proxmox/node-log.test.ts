import { expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { fetchNodeLog } from '../../../adapters/proxmox/node-log.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';

test.each([
  ['in the time of the node', '2027-01-13T09:00Z', '2027-01-12 10:00', '2027-01-13 10:00'],
  ['and an hour more where its end occurs twice', '2027-10-31T00:30Z', '2027-10-30 02:30', '2027-10-31 03:30'],
])('a long log is read at the end of the last day, %s', async (_, now, since, until) => {
  const get = async ({ path, query }: ApiRead) => {
    if (path.endsWith('/time')) return { data: { time: Date.parse(now) / 1000, timezone: 'Europe/Paris' } };
    expect(query).toMatchObject({ since: expect.stringContaining(since), until: expect.stringContaining(until) });
    return { data: [{ t: `line ${query['start']}` }], total: 25_000 };
  };
  const client = { get, attempt: () => ({}) } as unknown as ReadOnlyClient;
  expect(await fetchNodeLog(client, 'ovh1', {})).toMatchObject({ lines: ['line 15000'], total: 25_000 });
});
