import { expect, test } from 'vitest';
import { mayBeGrantedGuest } from '../../../../handlers/ssh/grants/granted-guest.ts';
import type { GuestDetail } from '../../../../src/core/cluster/cluster.ts';

test.each([
  [103, 'lxc', true],
  [103, 'qemu', false],
  [104, 'lxc', false],
])('a grant for CT 103 may be for guest %i of type %s: %s', (vmid, type, may) => {
  expect(mayBeGrantedGuest({ vmid, type } as GuestDetail, { vmid: 103 })).toBe(may);
});
