import { expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { listGuestTasks } from '../../../adapters/proxmox/tasks.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';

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
