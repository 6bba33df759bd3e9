import { describe, expect, test } from 'vitest';
import { nodeReader } from '../../../../adapters/ssh/reader.ts';
import {
  readAccountsAndHomes,
  readGuestAccounts,
  whyVmIsClosed,
  withoutForbiddenVms,
} from '../../../../handlers/ssh/accounts/guest-accounts.ts';
import { callTimeLimit, onceItIsBack } from '../../../../handlers/ssh/grants/granted-guest.ts';
import { leasedJumpAddressDanger } from '../../../../handlers/ssh/grants/jump-address.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import type { Guest } from '../../../../src/core/cluster/guests.ts';
import { VM_SECONDS } from '../../../../src/core/verbs/verb.ts';
import { silent } from '../../../support/commands/outcomes.ts';
import { ALLOWED_VM, contextOf, GUEST, type Scenario } from '../scenario.ts';

describe('the accounts of VMs', () => {
  const vm: Guest = { ...GUEST, type: 'qemu' };
  const mute = { nodes: { hello: silent } };
  test.each<[string, Partial<Guest>, Scenario, number]>([
    ['an allowed VM is searched', {}, ALLOWED_VM, 1],
    ['a forbidden one is not', {}, {}, 0],
    ['nor one in an unknown state', { status: 'unknown' }, ALLOWED_VM, 0],
    ['nor one on a node without SSH access', { node: 'far' }, ALLOWED_VM, 0],
    ['a running one is searched if its node does not say', {}, mute, 1],
    ['a stopped one then is not', { status: 'stopped' }, mute, 0],
    ['a container needs no permission', { type: 'lxc' }, {}, 1],
  ])('%s', async (_sentence, guest, scenario, count) => {
    expect(await withoutForbiddenVms([{ ...vm, ...guest }], contextOf(scenario).nodes)).toHaveLength(count);
  });

  test('are closed until root allows them', async () => {
    expect(await whyVmIsClosed(vm, contextOf({}).nodes)).toContain('does not allow');
    await expect(readAccountsAndHomes(vm, contextOf({}).nodes)).rejects.toThrow('does not allow');
    expect(await whyVmIsClosed(vm, contextOf(ALLOWED_VM).nodes)).toBeUndefined();
    expect(await whyVmIsClosed(GUEST, contextOf({ nodes: { users: silent } }).nodes)).toBeUndefined();
  });

  test('depend on an agent, which may be slow, silent or wrong', () => {
    expect([vm, GUEST].map(callTimeLimit)).toEqual([{ seconds: VM_SECONDS }, {}]);
    expect([vm, { ...vm, status: 'stopped' as const }, GUEST].map(onceItIsBack)).toEqual([
      'once it can be reached',
      'once it runs',
      'once it runs',
    ]);
    expect(leasedJumpAddressDanger('10.1.0.9', vm).says).toContain('the VM itself reports');
  });
});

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
