import { expect, test } from 'vitest';
import { addressesOfCard, areOnSameNetwork, connectedCards } from '../../../../src/core/network/network-cards.ts';

const card = { name: 'net0', bridge: 'vmbr0' };

test.each([
  [{}, true],
  [{ tag: 1 }, true],
  [{ tag: 2 }, false],
  [{ bridge: 'vmbr1' }, false],
])('a network card without a tag is on the network of one with %j: %s', (more, isSame) => {
  const other = { ...card, ...more };
  expect([areOnSameNetwork(card, other), areOnSameNetwork(other, card)]).toEqual([isSame, isSame]);
});

test('a network card is connected if it has a bridge and a link', () => {
  expect(connectedCards({ networks: [{ name: 'net1' }, { ...card, linkDown: true }, card] })).toEqual([card]);
});

test('a network card has only the addresses that are fixed', () => {
  expect(addressesOfCard({ ...card, ip: 'dhcp', ip6: 'FD00:0::5/64' })).toEqual(['fd00::5']);
});
