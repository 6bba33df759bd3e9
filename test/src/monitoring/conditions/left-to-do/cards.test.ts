import { expect, test } from 'vitest';
import type { JudgedKeptDisks } from '../../../../../src/core/old-disks/read.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { blocksIn, rootLinesOfStep, withLinesFolded } from '../../../../../src/core/text/folded.ts';
import { bodyOf } from '../../../../../src/incidents/news-text.ts';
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

const NEVER_RAN = judgedKept({ goneOn: 'no', guest: ONLY_COPY.guest });
const SAVED = judgedKept({ aside: setAside({ mayGoHome: false }), contents: { since: setAside().until, unsaved: [] } });

/** `*` marks the green button, and brackets those in Details. */
function buttonsOf({ offers = [] }: ReturnType<typeof keptDisksTrouble>): string {
  const names = offers.map(({ command, isInDetails, style }) =>
    isInDetails ? `(${command})` : `${style === 'primary' ? '*' : ''}${command}`,
  );
  return names.join(', ');
}

// biome-ignore format: this is a table
test.each<[string, JudgedKeptDisks, Partial<LeftToDoScene>, string, boolean]>([
  ['disks that a backup holds', judgedKept(), {}, '*file restore, (disk remove), node return', true],
  ['such disks on a node that frees none', judgedKept(), { freeingNodes: [] }, '*file restore, node return', true],
  ['an only copy whose guest has not run', { ...ONLY_COPY, goneOn: 'no' }, {}, '*ct recover', false],
  ['an only copy whose guest runs', judgedKept({ contents: ONLY_COPY.contents }), {}, '*file restore, node return', false],
  ['a guest that has run, and is stopped', judgedKept({ guest: ONLY_COPY.guest }), {}, '*file restore, (disk remove), node return', true],
  ['a guest that has not run since its restore', NEVER_RAN, {}, '*ct recover', false],
  ['a guest that may not have', judgedKept({ goneOn: 'unknown', guest: ONLY_COPY.guest }), {}, 'ct recover, node return', false],
  ['a guest that was restored without a disk', LACKING, { lacking: [LACKING] }, '*ct recover', false],
  ['a guest that was destroyed', judgedKept({ guest: undefined }), {}, 'disk remove', true],
  ['disks that were backed up after the shutdown', SAVED, {}, 'disk remove', true],
  ['a guest that HA could move onto its old disks', judgedKept(), IGNORED, '*file restore, (disk remove), node return', true],
  ['an ignored guest that is home', judgedKept({ guest: guestWith({ node: 'ovh2' }) }), IGNORED, '*ha set', true],
  ['an ignored guest without old disks', judgedKept({ volids: [] }), IGNORED, '*ha set', false],
])('what is left to do about %s', (_, kept, scene, buttons, deletes) => {
  const trouble = keptDisksTrouble('ovh2', [kept], { zone: 'UTC', lacking: [], freeingNodes: ['ovh2'], ignoredByHa: [], ...scene });
  expect([buttonsOf(trouble), /pvesm free|disk remove/.test(JSON.stringify(trouble))]).toEqual([buttons, deletes]);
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
  expect(JSON.stringify(keptDisksTrouble('ovh2', [kept], SCENE)).includes('ovh2:live')).toBe(isNamed);
});

const ofGuest = (vmid: number, hours: number, more: Partial<JudgedKeptDisks> = {}) => {
  const aside = setAside({ vmid, name: `app${vmid}` });
  const contents = { since: aside.until - hours * 3600, unsaved: [] };
  return judgedKept({ aside, volids: [`local-zfs:subvol-${vmid}-disk-0`], contents, ...more });
};
const shownLines = (...kept: JudgedKeptDisks[]) =>
  withLinesFolded(keptDisksTrouble('ovh2', kept, SCENE)).lines.map(cardTextAsString);

// biome-ignore format: this is a table
test.each<[string, JudgedKeptDisks[], RegExp]>([
  ['one loss for guests that have lost alike', [ofGuest(101, 6), ofGuest(102, 6)], /^Only the old disks have what the guests wrote from/],
  ['the worst loss first, and whose it is', [ofGuest(101, 1), ofGuest(102, 200)], /^Only the old disks have what 102 app102 wrote .* also have the last changes of 101 app101/],
  ['an only copy', [ofGuest(101, 6), ONLY_COPY], /^The only copy.*disk-7 of 103 robotoff/],
  ['that it is unknown whether a guest has run', [ofGuest(101, 6, { goneOn: 'unknown' })], /unknown whether 101 app101 ran/],
  ['no outage and no loss after a clean move', [SAVED], /^(?!.*(outage|lost|wrote|changes)).*backed up after the shutdown, except any files/s],
])('with Details closed, the card names %s', (_, kept, words) => {
  expect(shownLines(...kept).join('\n')).toMatch(words);
});

test.each([
  ['deleting is the next step', []],
  ['another guest goes back first', [NEVER_RAN]],
])('each of root’s blocks deletes the disks of one guest, where %s', (_, more) => {
  const trouble = keptDisksTrouble('ovh2', [ofGuest(101, 6), ofGuest(102, 6), ...more], SCENE);
  const blocks = bodyOf(trouble).flatMap(blocksIn);
  expect(blocks.map(({ says }) => says.match(/pvesm free \S+/g))).toEqual(
    [101, 102].map((vmid) => [`pvesm free local-zfs:subvol-${vmid}-disk-0`]),
  );
});

test.each([
  ['all that delete, as one block', 'deleting', [], [2]],
  ['none that delete', 'the start of a guest', [NEVER_RAN], []],
])('of root’s lines, a pager and a read-only bot get %s, where the next step is %s', (_, __, more, counts) => {
  const trouble = keptDisksTrouble('ovh2', [ofGuest(101, 6), ofGuest(102, 6), ...more], SCENE);
  expect(rootLinesOfStep(bodyOf(trouble)).map((block) => block.match(/pvesm free/g)?.length)).toEqual(counts);
});
