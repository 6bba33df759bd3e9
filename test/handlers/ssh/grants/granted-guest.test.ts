import { expect, test } from 'vitest';
import { isGrantedGuest, mayBeGrantedGuest } from '../../../../handlers/ssh/grants/granted-guest.ts';
import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import { granted } from '../../../support/commands/fake-access.ts';

const MAC = 'BC:24:11:00:01:03';
const withUid = (uid?: string) => (uid ? { pveIdentity: { uid } } : {});

test.each([
  ['the same MAC address and uid', true, MAC, 'a', 'a'],
  ['the same MAC address, and another uid', false, MAC, 'b', 'a'],
  ['another MAC address, and the same uid', false, 'BC:24:11:99:99:99', 'a', 'a'],
  ['the same MAC address, and a uid that it got after the grant', true, MAC, 'a', undefined],
  ['the same MAC address, and no uid any more', true, MAC, undefined, 'a'],
])('a grant is for a guest with %s: %s', (_, isGranted, mac, uid, grantedUid) => {
  const guest = { vmid: 103, type: 'lxc', mac, ...withUid(uid) } as GuestDetail;
  expect(isGrantedGuest(guest, granted({ identity: MAC, ...withUid(grantedUid) }))).toBe(isGranted);
});

test.each([
  [103, 'lxc', true],
  [103, 'qemu', false],
  [104, 'lxc', false],
])('a grant for CT 103 may be for guest %i of type %s: %s', (vmid, type, may) => {
  expect(mayBeGrantedGuest({ vmid, type } as GuestDetail, { vmid: 103 })).toBe(may);
});
