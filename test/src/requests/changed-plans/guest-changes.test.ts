import { expect, test } from 'vitest';
import type { ChangedGuest } from '../../../../src/core/changes/change.ts';
import { describeGuestChanges } from '../../../../src/requests/changed-plans/guest-changes.ts';
import { guest, label, matching, PLAN } from '../samples.ts';

// biome-ignore format: this is a table
test.each<[string, ChangedGuest[] | undefined, ChangedGuest[] | undefined, RegExp[]]>([
  ['nothing', [guest(1)], [guest(1)], []],
  ['one more and one fewer', [guest(1), guest(2)], [guest(2), guest(3)], [/also changes #3/, /no longer changes #1/]],
  ['its cluster', [guest(1)], [guest(1, { cluster: 'lab' })], [/also/, /no longer/]],
  ['the number of a new guest', [guest(1, { isNew: true })], [guest(2, { isNew: true })], []],
  ['an old plan names no guests', undefined, [guest(1)], []],
  ['its settings are out of reach', [guest(1)], [guest(1, { protected: 'unknown', identity: undefined })], [/#1 .*cannot be read/]],
  ['they are in reach again', [guest(1, { protected: 'unknown' })], [guest(1)], [/can be read again/]],
  ['they are still out of reach', [guest(1, { protected: 'unknown' })], [guest(1, { protected: 'unknown' })], []],
  ['its MAC address', [guest(1)], [guest(1, { identity: 'other', name: 'b' })], [/not the guest/]],
  ['its type', [guest(1)], [guest(1, { type: 'qemu' })], [/not the guest/]],
  ['all the rest', [guest(1)], [guest(1, { name: 'b', node: 'ovh2', protected: true, pool: 'p', tags: ['t'] })], [/name/, /node/, /is protected/, /pool/, /tags/]],
  ['its protection is lifted', [guest(1, { protected: true })], [guest(1)], [/no longer protected/]],
])('what has changed about the guests of a plan: %s', (_, before, now, lines) => {
  expect(describeGuestChanges({ ...PLAN, guests: before }, { ...PLAN, guests: now }, label)).toEqual(matching(lines));
});
