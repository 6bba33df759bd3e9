import { expect, test } from 'vitest';
import {
  isGrantedGuest,
  readMarkedAccounts,
  readOrRecallAccounts,
} from '../../../../handlers/ssh/grants/same-guest.ts';
import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { CtUser, NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { granted } from '../../../support/commands/fake-access.ts';

const [MAC, NEW_MAC] = ['BC:24:11:00:01:03', 'BC:24:11:99:99:99'];
const withUid = (uid: string) => ({ pveIdentity: { uid } });
const grant = granted({ id: 'g1', user: 'dana', identity: MAC, ...withUid('a') });
const guestWith = (more: object) =>
  ({ vmid: 103, type: 'lxc', status: 'running', mac: NEW_MAC, ...more }) as GuestDetail;
const account = (more: object) => [{ name: 'dana', note: '', keys: [], ...more } as unknown as CtUser];
const MARKED = account({ keys: [{ marker: 'bascule:g1' }] });

// biome-ignore format: this is a table
test.each<[string, boolean, object, CtUser[]]>([
  ['the same MAC address and uid', true, { mac: MAC, ...withUid('a') }, []],
  ['the same MAC address, and another uid', false, { mac: MAC, ...withUid('b') }, []],
  ['the same MAC address, and no uid any more', true, { mac: MAC }, []],
  ['another MAC address, and only the same uid', false, withUid('a'), []],
  ['another MAC address, and a line of the grant', true, {}, MARKED],
  ['another MAC address, and the grant’s account without keys', true, {}, account({ note: 'bascule=g1' })],
  ['another MAC address, and the marks of another grant', false, {}, account({ note: 'bascule=g2', keys: [{ marker: 'bascule:g2' }] })],
  ['another MAC address, and the mark in another account', false, {}, account({ name: 'eli', note: 'bascule=g1' })],
  ['its marks, and another uid', false, withUid('b'), MARKED],
  ['its marks, and another number', false, { vmid: 104 }, MARKED],
  ['its marks, and of another kind', false, { type: 'qemu' }, MARKED],
  ['its marks, and no MAC address', false, { mac: undefined }, MARKED],
])('a grant is for a guest with %s: %s', (_, isGranted, more, users) => {
  expect(isGrantedGuest(guestWith(more), grant, users)).toBe(isGranted);
});

test('a grant is for a guest that got its uid later', () => {
  expect(isGrantedGuest(guestWith({ mac: MAC, ...withUid('a') }), granted({ identity: MAC }), [])).toBe(true);
});

const LAST_SEEN = account({ note: 'as last seen' });
const silent = async () => fail('unavailable', { what: 'Not read', why: 'no answer', next: '' });

// biome-ignore format: this is a table
test.each<[string, object, object, CtUser[] | undefined]>([
  ['with the granted MAC address are not read', { mac: MAC }, {}, []],
  ['of another kind are not read', { type: 'qemu' }, {}, []],
  ['with a new MAC address are read', {}, {}, MARKED],
  ['that is stopped are unknown', { status: 'stopped' }, {}, undefined],
  ['on a node without SSH are unknown', {}, { has: () => false }, undefined],
  ['that does not answer are unknown', {}, { users: silent }, undefined],
])('the accounts of a guest %s, and only a card goes by the last read', async (_, more, ofNodes, expected) => {
  const sightings = { all: async () => new Map([[103, { users: LAST_SEEN }]]) };
  const nodes = { has: () => true, users: async () => MARKED, sightings, ...ofNodes } as unknown as NodeReader;
  expect(await readMarkedAccounts(guestWith(more), [grant], nodes)).toEqual(expected);
  expect(await readOrRecallAccounts(guestWith(more), [grant], nodes)).toEqual(expected ?? LAST_SEEN);
});
