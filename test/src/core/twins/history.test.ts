import { expect, test } from 'vitest';
import { type GuestHistory, mayBeTwins, networkMarksOf } from '../../../../src/core/twins/history.ts';
import { MAC, OTHER_MAC, plugged, wiki } from './sample-twins.ts';

// biome-ignore format: one case on each line
test.each<[string, Partial<GuestHistory>, boolean]>([
  ['the same MAC address under another name is a twin', { name: 'wiki-dr' }, true],
  ['another MAC address is none', { network: { ...plugged(OTHER_MAC), readAt: 0 } }, false],
  ['a VM is no twin of a container', { type: 'qemu' }, false],
  ['without a MAC address, the name stands in', { network: undefined, name: 'Wiki' }, true],
  ['and another name is none', { network: undefined, name: 'shop' }, false],
])('%s', (_, other, isTwin) => expect(mayBeTwins(wiki([]), wiki([], other), true)).toBe(isTwin));

test('a name proves nothing between clusters that share no backups', () => {
  expect(mayBeTwins(wiki([]), wiki([], { network: undefined }), false)).toBe(false);
});

test('a card that is unplugged marks a twin, but is not connected', () => {
  const networks = [
    { name: 'net0', bridge: 'vmbr0', mac: MAC.toUpperCase() },
    { name: 'net1', bridge: 'vmbr0', mac: OTHER_MAC, linkDown: true as const },
  ];
  expect(networkMarksOf({ networks })).toEqual({ macs: [MAC, OTHER_MAC], connectedMacs: [MAC] });
});
