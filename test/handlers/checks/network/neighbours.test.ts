import { describe, expect, test } from 'vitest';
import { nodeHasAddress, readNeighbours, readNodeAddresses } from '../../../../handlers/checks/network/neighbours.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { failure } from '../../../support/commands/scenario.ts';

describe('ovh1 and ovh2 are up, and ovh3 is off', () => {
  const everything = {
    nodes: async () => ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ name, online: name !== 'ovh3' })),
    membership: async () => ({ members: [1, 2].map((n) => ({ name: `ovh${n}`, address: `10.0.0.${n}` })) }),
    nodeAddresses: async (node: string) => (node === 'ovh2' ? ['10.1.0.1/24'] : failure()),
    guestDetailFromConfig: async ({ vmid }: Guest) => (vmid === 2 ? failure() : { vmid, description: '' }),
  };
  const context = { everything } as unknown as CheckContext;

  test('a neighbour is read, or unreadable, or beyond the limit, and never two of these', async () => {
    const guests = ['ovh3', 'ovh1', 'ovh1', 'ovh2', 'ovh2'].map((node, vmid) => ({ node, vmid }) as Guest);
    expect(await readNeighbours(guests, 3, context)).toMatchObject({
      read: [{ vmid: 1 }, { vmid: 3 }],
      unreadable: [{ vmid: 0 }, { vmid: 2 }],
      skipped: 1,
    });
  });

  test.each([
    ['ovh2', ['10.1.0.1', '10.0.0.2'], true],
    ['ovh1', ['10.0.0.1'], false],
    ['ovh3', [], false],
  ])('%s has the addresses %j, which are all: %s', async (node, addresses, whole) => {
    expect(await readNodeAddresses(node, context)).toEqual({ addresses, whole });
  });

  test.each([
    ['ovh2', true],
    ['ovh1', false],
    [undefined, false],
  ])('the node %s has the address of ovh2: %s', async (node, has) => {
    expect(await nodeHasAddress(node, '10.1.0.1', context)).toBe(has);
  });
});
