import { expect, test } from 'vitest';
import { KEPT_CONTENTS_RECORDS } from '../../../../src/core/old-disks/contents.ts';
import { isGuestOfRecord, readGuestLacks } from '../../../../src/core/old-disks/lacks.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';

const [OLDER, NEWER] = [setAside({ digest: 'a', until: 1 }), setAside({ digest: 'b', until: 2 })];

test.each([
  ['its newest record says so', NEWER, ['mp0 /srv'], [[103, { aside: NEWER, lacks: ['mp0 /srv'] }]]],
  ['only an earlier recovery says so', OLDER, ['mp0 /srv'], []],
  ['its record names nothing', NEWER, undefined, []],
])('whether a guest lacks a disk if %s', async (_, described, lacks, expected) => {
  const contents = keeping([described], 0, { unsaved: [], ...(lacks && { lacks }) });
  const entries = (shelf: string) =>
    (shelf === KEPT_CONTENTS_RECORDS ? contents : keeping([OLDER, NEWER])).entries(shelf);
  expect([...(await readGuestLacks({ entries }, 'off'))]).toEqual(expected);
});

test.each([
  ['has its name', 'a', { type: 'lxc', name: 'robotoff', mac: 'b' }, true],
  ['was renamed', 'a', { type: 'lxc', name: 'other', mac: 'a' }, true],
  ['has another name and MAC address', 'a', { type: 'lxc', name: 'other', mac: 'b' }, false],
  ['has another name, and neither has a card', undefined, { type: 'lxc', name: 'other' }, false],
  ['is a VM', 'a', { type: 'qemu', name: 'robotoff', mac: 'a' }, false],
] as const)('whether a record is about the guest that %s', (_, mac, guest, expected) => {
  expect(isGuestOfRecord(setAside({ mac }), guest)).toBe(expected);
});
