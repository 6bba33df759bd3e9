import { expect, test } from 'vitest';
import type { JudgedKeptDisks } from '../../../../../src/core/old-disks/read.ts';
import {
  keptDisksTrouble,
  type LeftToDoScene,
  lackTrouble,
} from '../../../../../src/monitoring/conditions/left-to-do/cards.ts';
import { judgedKept, OLD_DISK, setAside } from '../../../../support/commands/set-aside.ts';

const guestWith = (more: object) => ({ ...judgedKept().guest!, ...more });
const ONLY_COPY = judgedKept({ contents: { unsaved: [OLD_DISK] }, guest: guestWith({ status: 'stopped' }) });
const LACKING = judgedKept();
const IGNORED = { ignoredByHa: [103] };

// biome-ignore format: this is a table
test.each<[string, JudgedKeptDisks, Partial<LeftToDoScene>, string[], boolean]>([
  ['disks that a backup holds', judgedKept(), {}, ['node return', 'ct recover', 'disk remove'], true],
  ['such disks on a node that frees none', judgedKept(), { freeingNodes: [] }, ['node return', 'ct recover'], true],
  ['an only copy', ONLY_COPY, {}, ['ct recover'], false],
  ['an only copy whose guest runs', judgedKept({ contents: ONLY_COPY.contents }), {}, ['node return', 'ct recover'], false],
  ['a stopped guest whose data a backup holds', judgedKept({ guest: ONLY_COPY.guest }), {}, ['node return', 'ct recover', 'disk remove'], true],
  ['a guest that was restored without a disk', LACKING, { lacking: [LACKING] }, ['ct recover', 'disk remove'], true],
  ['a guest that was destroyed', judgedKept({ guest: undefined }), {}, ['disk remove'], true],
  ['a guest that has not left because of an outage', judgedKept({ aside: setAside({ mayGoHome: false }) }), {}, ['ct recover', 'disk remove'], true],
  ['a guest that HA could move onto its old disks', judgedKept(), IGNORED, ['node return', 'ct recover', 'disk remove'], true],
  ['an ignored guest that is home', judgedKept({ guest: guestWith({ node: 'ovh2' }) }), IGNORED, ['ha set', 'ct recover', 'disk remove'], true],
  ['an ignored guest without old disks', judgedKept({ volids: [] }), IGNORED, ['ha set'], false],
])('what is left to do about %s', (_, kept, scene, commands, hasLine) => {
  const { offers, text } = keptDisksTrouble('ovh2', [kept], { zone: 'UTC', lacking: [], freeingNodes: ['ovh2'], ignoredByHa: [], ...scene });
  expect([offers?.map(({ command }) => command), /pvesm free|disk remove/.test(text)]).toEqual([commands, hasLine]);
});

const SCENE = { zone: 'UTC', lacking: [], freeingNodes: [], ignoredByHa: [] };

test.each<[string, Partial<JudgedKeptDisks>, number, RegExp]>([
  ['are there is offered them', {}, 1, /On ovh2: .*go back to its own disks/is],
  ['cannot be listed waits for them', { isUnchecked: true }, 0, /wait until ovh2/i],
  ['are gone is told so', { volids: [] }, 0, /^(?!.*On ovh2).*no longer has its old disks/s],
])('a guest that stays off, and whose old disks %s', (_, parts, buttons, words) => {
  const { offers, text } = lackTrouble(judgedKept(parts), SCENE);
  expect([offers?.length, text]).toEqual([buttons, expect.stringMatching(words)]);
});

test('HA is told to keep a stopped guest stopped when it manages it again', () => {
  const kept = judgedKept({ volids: [], guest: ONLY_COPY.guest });
  expect(keptDisksTrouble('ovh2', [kept], { ...SCENE, ...IGNORED }).offers).toMatchObject([
    { options: { state: 'stopped' } },
  ]);
});

test.each<[string, JudgedKeptDisks, boolean]>([
  ['is named for a container on ZFS', judgedKept(), true],
  ['is not named on LVM', judgedKept({ volids: ['local-lvm:vm-103-disk-7'] }), false],
  ['is not named once the guest is home', judgedKept({ guest: guestWith({ node: 'ovh2' }) }), false],
])('the way to a file on the old disks %s', (_, kept, isNamed) => {
  const { text } = keptDisksTrouble('ovh2', [kept], SCENE);
  expect(text.includes('from:ovh2:live')).toBe(isNamed);
});
