import { describe, expect, test } from 'vitest';
import { describeAddressClash } from '../../../../handlers/checks/network/address-clash.ts';
import { nodeHasAddress, readNeighbours, readNodeAddresses } from '../../../../handlers/checks/network/neighbours.ts';
import { readStartingGuest, type StartingGuest } from '../../../../handlers/checks/network/starting-guest.ts';
import type { GuestChange, PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest, NetworkCard } from '../../../../src/core/cluster/cluster.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { configure, create, recover, replace, rollback, start, stop } from '../sample-changes.ts';
import { failure } from '../../../support/commands/scenario.ts';

/** What the checks of addresses and gateways read about guests and nodes. */

describe('the guest that a plan brings up', () => {
  const NOTES = 'CT 117 as of today, restored for Alice by Bascule';
  const net0 = 'name=eth0,bridge=vmbr0,ip=10.1.0.5/24,hwaddr=BC:24:11:00:00:01';

  /** The guest, its snapshot and its backup all have the settings `config`. */
  function starting(changes: PlanChange[], config: Record<string, string> = { net0 }, status = 'stopped') {
    const setup = parseGuestSetup(config);
    const context = {
      plan: { target: { name: 'planned' } },
      guest: (vmid: number) => ({ vmid, type: 'lxc', node: 'ovh1', status }),
      configured: () => setup,
      nodes: { lostGuest: async (...asked: unknown[]) => ({ config: { description: JSON.stringify(asked) } }) },
      everything: {
        haServices: async () => [],
        guestDetail: async () => ({ ...setup, status }),
        snapshotSetup: async () => setup,
        backupGuest: async () => ({ setup }),
      },
    };
    return readStartingGuest(changes as GuestChange[], context as unknown as CheckContext);
  }

  test('is a stopped one with the name of the plan, where it is new and is given none', async () => {
    const guest = {
      vmid: 150,
      type: 'lxc',
      node: 'ovh1',
      name: 'planned',
      status: 'stopped',
      tags: [],
      template: false,
    };
    const found = await starting([start({ vmid: 150 }), create()]);
    expect([found?.guest, found?.networks]).toEqual([guest, []]);
  });

  // biome-ignore format: this is a table
  test.each<[string, PlanChange[], Record<string, string>, string, boolean]>([
    ['is none where a running guest is only started again', [start()], { net0, onboot: '1' }, 'running', false],
    ['is none where a stopped guest is shut down', [stop()], { net0, onboot: '1' }, 'stopped', false],
    ['is one that is started among other changes', [stop(), start()], { net0 }, 'stopped', true],
    ['keeps Start at boot through other settings', [configure({ values: { cores: '2' } })], { onboot: '1' }, 'stopped', true],
    ['is one that is rolled back and starts at boot', [stop(), rollback()], { onboot: '1' }, 'running', true],
  ])('%s', async (_, changes, config, status, isUp) => {
    expect((await starting(changes, config, status)) !== undefined).toBe(isUp);
  });

  test('stays a copy through other settings, until it gets other notes', async () => {
    const copyOf = async (values: Record<string, string>) =>
      (await starting([configure({ values }), start()], { description: NOTES }))?.copyOf;
    expect([await copyOf({ cores: '2' }), await copyOf({ description: 'mine' })]).toEqual([117, undefined]);
  });

  test('is read on the target of its recovery, as its failed node had it', async () => {
    const description = JSON.stringify(['ovh3', { vmid: 103, type: 'lxc', from: 'ovh1' }]);
    expect(await starting([recover(), start()])).toMatchObject({ description });
  });

  const cardsAfter = async (given: Record<string, string>, config: Record<string, string>) =>
    (await starting([replace({ given }), start({ vmid: 110 })], config))?.networks;

  test('loses only the MAC address of a card by a restore that makes it unique', async () => {
    const card = { name: 'eth0', ip: '10.1.0.5/24' };
    expect(await cardsAfter({ unique: '1' }, { net0 })).toMatchObject([{ ...card, mac: undefined }]);
    expect(await cardsAfter({ unique: '0' }, { net0 })).toMatchObject([{ ...card, mac: 'BC:24:11:00:00:01' }]);
  });

  test('has each of two cards once where both are given anew', async () => {
    const cards = { net0, net1: 'name=eth1,bridge=vmbr1' };
    expect(await cardsAfter(cards, cards)).toMatchObject([{ name: 'eth0' }, { name: 'eth1' }]);
  });

  test('keeps the address of the eleventh card of a VM', async () => {
    const config = { net10: 'virtio,bridge=vmbr0', ipconfig10: 'ip=10.1.0.5/24' };
    const cards = await cardsAfter({ net10: 'virtio,bridge=vmbr1', net11: 'virtio,bridge=vmbr1' }, config);
    expect(cards?.map(({ ip }) => ip)).toEqual(['10.1.0.5/24', undefined]);
  });

  test.each(['vnet0', 'net0a'])('does not take the card %s of a container for one of a VM', async (name) => {
    const line = `name=${name},bridge=vmbr0`;
    const cards = await cardsAfter({ net0: line }, { net0: `${line},ip=10.1.0.5/24` });
    expect(cards?.map(({ ip }) => ip)).toEqual([undefined]);
  });
});

describe('a guest and its copy', () => {
  const withCard = (vmid: number, type: string, card: Partial<NetworkCard>, copyOf?: number) =>
    ({
      guest: { vmid, type },
      copyOf,
      networks: [{ name: 'a', bridge: 'vmbr0', ...card }],
    }) as unknown as StartingGuest;

  // biome-ignore format: this is a table
  test.each<[string, Partial<NetworkCard>, Partial<NetworkCard>, string | undefined]>([
    ['lxc', { ip: 'dhcp' }, { ip: 'dhcp' }, undefined],
    ['lxc', { ip: 'manual' }, { ip: 'manual', tag: 2 }, undefined],
    ['lxc', { ip: 'manual', linkDown: true }, { ip: 'manual' }, undefined],
    ['lxc', { ip: 'manual' }, { ip: 'manual', linkDown: true }, undefined],
    ['lxc', { ip: '10.1.0.5/24', ip6: 'fd00::5/64' }, { ip: '10.1.0.6/24', ip6: 'fd00::5/64' }, 'shares the address fd00::5 with'],
    ['qemu', { ip: 'dhcp' }, { ip: 'dhcp' }, 'has the same address inside as its original,'],
  ])('of the type %s with the cards %j and %j have in common: %s', (type, ofCopy, ofOriginal, says) => {
    expect(describeAddressClash(withCard(150, type, ofCopy, 103), withCard(103, type, ofOriginal))).toBe(says);
  });
});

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
