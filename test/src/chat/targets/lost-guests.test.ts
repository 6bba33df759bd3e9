import { expect, test } from 'vitest';
import { selectLostGuests } from '../../../../src/chat/targets/lost-guests.ts';
import type { LastSeenGuest } from '../../../../src/core/cluster/last-seen.ts';

const guest = (vmid: number, more: Partial<LastSeenGuest> = {}): LastSeenGuest => ({
  ...{ vmid, type: 'lxc', name: `g${vmid}`, node: 'virt1', status: 'running', tags: [], template: false },
  ...{ wasRunning: true, ...more },
});
const guests = [guest(100), guest(101, { startup: 1, tags: ['db'] }), guest(102, { wasRunning: false })];
const lost = { name: 'prod', nodes: [{ name: 'virt1', online: true }], guests };

test.each([
  ['virt1', 1, [101, 100]],
  ['prod', 3, [101, 100]],
  ['g102', 3, [102]],
  ['tag:db,101', 1, [101]],
])('%s, of a cluster with %i nodes, selects %j', (terms, nodes, vmids) => {
  expect(selectLostGuests(lost, terms.split(','), nodes).guests.map(({ vmid }) => vmid)).toEqual(vmids);
});

test.each([
  ['virt1', /one of 3 nodes/],
  ['g999', /No guest g999/],
])('%s is refused for a cluster with three nodes', (term, why) => {
  expect(() => selectLostGuests(lost, [term], 3)).toThrow(why);
});
