import { expect, test } from 'vitest';
import type { JudgedKeptDisks } from '../../../../../src/core/old-disks/read.ts';
import { keptDisksTrouble, type LeftToDoScene } from '../../../../../src/monitoring/conditions/left-to-do/cards.ts';
import { judgedKept, OLD_DISK } from '../../../../support/commands/set-aside.ts';

const guestWith = (more: object) => ({ ...judgedKept().guest!, ...more });
const ONLY_COPY = judgedKept({ contents: { unsaved: [OLD_DISK] }, guest: guestWith({ status: 'stopped' }) });
const IGNORED = { ignoredByHa: [103] };

// biome-ignore format: this is a table
test.each<[string, JudgedKeptDisks, Partial<LeftToDoScene>, string[], boolean]>([
  ['disks that a backup holds', judgedKept(), {}, ['node return', 'ct recover', 'disk remove'], true],
  ['such disks on a node that frees none', judgedKept(), { freeingNodes: [] }, ['node return', 'ct recover'], true],
  ['an only copy', ONLY_COPY, {}, ['ct recover'], false],
  ['a guest that HA could move onto its old disks', judgedKept(), IGNORED, ['node return', 'ct recover', 'disk remove'], true],
  ['an ignored guest that is home', judgedKept({ guest: guestWith({ node: 'ovh2' }) }), IGNORED, ['ha set', 'ct recover', 'disk remove'], true],
  ['an ignored guest without old disks', judgedKept({ volids: [] }), IGNORED, ['ha set'], false],
])('what is left to do about %s', (_, kept, scene, commands, hasLine) => {
  const { offers, text } = keptDisksTrouble('ovh2', [kept], { zone: 'UTC', lacking: [], freeingNodes: ['ovh2'], ignoredByHa: [], ...scene });
  expect([offers?.map(({ command }) => command), /pvesm free|disk remove/.test(text)]).toEqual([commands, hasLine]);
});
