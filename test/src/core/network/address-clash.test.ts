import { expect, test } from 'vitest';
import type { StartingGuest } from '../../../../handlers/checks/network/starting-guest.ts';
import type { NetworkCard } from '../../../../src/core/cluster/cluster.ts';
import { describeAddressClash } from '../../../../src/core/network/address-clash.ts';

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
])('a guest and its copy of the type %s with the cards %j and %j have in common: %s', (type, ofCopy, ofOriginal, says) => {
  expect(describeAddressClash(withCard(150, type, ofCopy, 103), withCard(103, type, ofOriginal))).toBe(says);
});
