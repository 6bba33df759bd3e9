import { expect, test } from 'vitest';
import { refreshOwnedVms, vmsToRead } from '../../../../handlers/ssh/accounts/owned-vms.ts';
import { encodeCloudInitKeys, vmOwnerNote } from '../../../../handlers/vm/create/owner.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { fail } from '../../../../src/core/failure.ts';
import { keyOf } from '../../../support/commands/fake-access.ts';

const vm = (vmid: number, more = {}) => ({ vmid, type: 'qemu', name: 'erp', status: 'running', ...more }) as Guest;
const KEY = keyOf('alice');
const OWNED = { vmid: 200, label: 'VM 200 erp', person: 'dana', login: 'dana-hub', fingerprints: [KEY.fingerprint] };
const sshkeys = encodeCloudInitKeys({ lines: [KEY.line] }) + encodeURIComponent(`${keyOf('bob').line} by-hand`);
const OF_DANA = new Map([
  ['description', { now: vmOwnerNote({ id: 'dana', login: 'dana-hub' }) }],
  ['sshkeys', { now: sshkeys }],
]);
const unread = () => fail('unavailable', { what: 'Not read', why: 'no answer', next: '' });
const TAKEN = { vmidFree: async () => false };

// biome-ignore format: this is a table
test.each<[string, object[], Guest[] | undefined, Map<string, { now: string }> | undefined, object[], object?]>([
  ['is found with the keys that the bot put there', [], [vm(200)], OF_DANA, [OWNED]],
  ['is no container', [], [vm(200, { type: 'lxc' })], OF_DANA, []],
  ['is forgotten with the line in its notes', [OWNED], [vm(200)], new Map(), []],
  ['is forgotten once it is gone', [OWNED], [], OF_DANA, []],
  ['is forgotten once a container has its number', [OWNED], [vm(200, { type: 'lxc' })], OF_DANA, [], TAKEN],
  ['is forgotten as a template', [OWNED], [], OF_DANA, [], { ...TAKEN, guestTemplates: async () => [vm(200)] }],
  ['stays while the token does not see it', [OWNED], [], OF_DANA, [OWNED], TAKEN],
  ['stays while nobody can say that it is gone', [OWNED], [], OF_DANA, [OWNED], { vmidFree: async () => unread() }],
  ['stays while it cannot be read', [OWNED], [vm(200)], undefined, [OWNED]],
  ['stays while its node is off', [OWNED], [vm(200, { status: 'unknown' })], new Map(), [OWNED]],
  ['stays while the cluster does not answer', [OWNED], undefined, undefined, [OWNED]],
])('a VM with an owner %s', async (_, owned, guests, settings, expected, reads = {}) => {
  let memory = { owned, others: [], told: [] };
  await refreshOwnedVms({
    clock: { now: () => 0 },
    defaults: {},
    kept: { entries: async () => [] },
    reader: {
      guests: async () => guests ?? unread(),
      guestDetailFromConfig: async () => ({ description: (settings ?? unread()).get('description')?.now }),
      settings: async () => settings,
      guestTemplates: async () => [],
      vmidFree: async () => true,
      ...reads,
    },
    recall: async () => memory,
    remember: async (value: typeof memory) => { memory = value; },
  } as never);
  expect(memory.owned).toEqual(expected);
});

test('of a hundred VMs without an owner, each round reads twenty, and five rounds read all', () => {
  const others = Array.from({ length: 100 }, (_, index) => 100 + index);
  const vms = others.map((vmid) => vm(vmid));
  const rounds = [0, 1, 2, 3, 4].map((round) => vmsToRead(vms, others, round * 1_800_000));
  expect(rounds.map(({ length }) => length)).toEqual([20, 20, 20, 20, 20]);
  expect(new Set(rounds.flat()).size).toBe(100);
});
