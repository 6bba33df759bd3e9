import { expect, test } from 'vitest';
import { nodeReader } from '../../../../adapters/ssh/reader.ts';
import { readAccountsAndHomes, readGuestAccounts } from '../../../../handlers/ssh/accounts/guest-accounts.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';

test.each([
  ['lxc', 120],
  ['qemu', 300],
])('reading the accounts of a guest of type %s may take %i s', async (type, limit) => {
  const limits: number[] = [];
  const ssh = {
    has: () => true,
    hello: async () => ({ version: '1.9.0', vmids: ['200-200'], vms: ['200-200'] }),
    async ask(_node: string, _request: unknown, { seconds }: { seconds: number }) {
      limits.push(seconds);
      return { vmid: 200, users: [] };
    },
  };
  const nodes = nodeReader(ssh as never, 'off', systemClock);
  const guest = { type, vmid: 200, node: 'ovh1' } as Guest;
  await readGuestAccounts(guest, nodes);
  await readAccountsAndHomes(guest, nodes);
  expect(limits).toEqual([limit, limit]);
});
