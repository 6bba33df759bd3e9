import { expect, test } from 'vitest';
import { chooseKeptDisks, type WantedKeptDisks } from '../../../../handlers/disk/remove/choose-kept.ts';
import type { JudgedKeptDisks } from '../../../../src/core/old-disks/read.ts';
import { judgedKept, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const DATA = 'local-zfs:subvol-103-disk-8';
const WITH_ONLY_COPY = judgedKept({ volids: [OLD_DISK, DATA], contents: { unsaved: [DATA] } });
const ON_OVH3 = judgedKept({ aside: setAside({ node: 'ovh3' }) });
const choose = (all: JudgedKeptDisks[], wanted: WantedKeptDisks) =>
  chooseKeptDisks(all, wanted, () => 'the only copy').flatMap(({ disks }) => disks.map(({ volid }) => volid));

test.each<[string, JudgedKeptDisks[], WantedKeptDisks, string[]]>([
  ['all that a backup holds', [judgedKept({ volids: [OLD_DISK, DATA] })], {}, [OLD_DISK, DATA]],
  ['an only copy that is named', [WITH_ONLY_COPY], { volume: DATA }, [DATA]],
  ['one that is named without its storage', [WITH_ONLY_COPY], { volume: 'subvol-103-disk-8' }, [DATA]],
  ['those of the named node', [WITH_ONLY_COPY, ON_OVH3], { node: 'ovh3' }, [OLD_DISK]],
  ['no only copy beside others', [WITH_ONLY_COPY, judgedKept({ volids: ['a:b'] })], {}, ['a:b']],
  ['none of another name', [judgedKept()], { volume: DATA }, []],
])('of the kept disks, a removal takes %s', (_, all, wanted, volids) => expect(choose(all, wanted)).toEqual(volids));

test.each<[string, JudgedKeptDisks[], WantedKeptDisks, RegExp]>([
  ['an only copy that is not named', [WITH_ONLY_COPY], { node: 'ovh2' }, /only copy/],
  ['disks on two nodes', [judgedKept(), ON_OVH3], { volume: OLD_DISK }, /ovh2 and ovh3/],
  ['a name on two storages', [judgedKept({ volids: ['a:x', 'b:x'] })], { volume: 'x' }, /have that name/],
  ['disks that cannot be listed', [judgedKept({ isUnchecked: true })], {}, /cannot be listed/],
])('a removal refuses %s', (_, all, wanted, why) => expect(() => choose(all, wanted)).toThrow(why));
