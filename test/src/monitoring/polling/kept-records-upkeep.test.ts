import { expect, test } from 'vitest';
import type { JudgedKeptDisks } from '../../../../src/core/old-disks/read.ts';
import type { KeptRecord } from '../../../../src/core/store/kept-records.ts';
import {
  findSwapsByRoot,
  forgetNamesInUse,
  releaseNumbersOfAway,
  updateKeptContents,
} from '../../../../src/monitoring/polling/kept-records-upkeep.ts';
import {
  around,
  contextOf,
  type Given,
  guest,
  scenarioWith,
  ssh,
  unanswered,
  underHa,
} from '../../../support/commands/scenario.ts';
import { judgedKept, keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

function storeWith(value: object = setAside()) {
  const written: unknown[] = [];
  const writeRecord = async (record: KeptRecord) => void written.push(record.value);
  return {
    written,
    parts: { store: { writeRecord, keptRecord: async () => ({ value }) }, clock: { now: () => 0 } } as never,
  };
}

function sourcesWith(...given: Given[]) {
  const context = contextOf(scenarioWith(...given));
  return { ...context, reader: context.everything };
}

const PLAIN = { since: 5, unsaved: [] };
const LACKING = { contents: { ...PLAIN, lacks: ['mp0'] } };
const IGNORED = { contents: { ...PLAIN, isIgnoredByHa: true } };
const ignored = underHa(103, { requested: 'ignored' });

// biome-ignore format: this is a table
test.each<[string, Partial<JudgedKeptDisks>, object[], ...Given[]]>([
  ['what was worked out is stored', { contents: PLAIN, isRecorded: false }, [PLAIN]],
  ['with HA’s ignoring', { contents: PLAIN, isRecorded: false }, [IGNORED.contents], ignored],
  ['but not without the time of the backup', { contents: { unsaved: [] }, isRecorded: false }, []],
  ['nor during a restore', { contents: PLAIN, isRecorded: false, aside: setAside({ isNumberHeld: true }) }, []],
  ['a lack ends once the guest runs', LACKING, [PLAIN]],
  ['not if only the list says so', LACKING, [], guest(103, { status: 'stopped' })],
  ['nor if it runs for a backup', LACKING, [], guest(103, { lock: 'backup' })],
  ['HA’s ignoring ends once HA manages it', IGNORED, [PLAIN], underHa(103)],
  ['not before', IGNORED, [], ignored],
  ['nor while HA cannot be read', IGNORED, [], unanswered('haServices')],
])('%s', async (_, kept, expected, ...given) => {
  const { written, parts } = storeWith();
  await updateKeptContents([judgedKept(kept)], sourcesWith(...given), parts);
  expect(written).toEqual(expected);
});

test.each<[string, Partial<JudgedKeptDisks>, object, number]>([
  ['a name that a present disk has', { inUse: [OLD_DISK] }, setAside(), 1],
  ['no disk that is merely not listed', { volids: [] }, setAside(), 0],
  ['nothing if a run has changed it', { inUse: [OLD_DISK] }, setAside({ mayGoHome: false }), 0],
  [
    'nothing before its swap',
    { inUse: [OLD_DISK], aside: setAside({ isNumberHeld: true }) },
    setAside({ isNumberHeld: true }),
    0,
  ],
])('a record forgets %s', async (_, kept, stored, writes) => {
  const { written, parts } = storeWith(stored);
  await forgetNamesInUse([judgedKept(kept)], parts);
  expect(written).toEqual(Array(writes).fill(setAside({ volumes: [] })));
});

// biome-ignore format: this is a table
test.each<[string, Partial<JudgedKeptDisks>, number, boolean]>([
  ['is kept while its disks exist', { guest: undefined }, 9000, false],
  ['is free once they are gone', { guest: undefined, volids: [] }, 1, true],
  ['is kept while its run may still set the guest aside', { volids: [], inUse: [OLD_DISK] }, 1, false],
  ['is free once root has brought the guest back', { volids: [], inUse: [OLD_DISK] }, 61, true],
  ['is kept during a restore', { guest: { ...judgedKept().guest!, lock: 'create' } }, 61, false],
])('the number of a guest that is away %s', async (_, kept, minutes, isReleased) => {
  const aside = setAside({ isNumberHeld: true });
  const written: unknown[] = [];
  const store = { keptRecord: async () => ({ at: 0 }), writeRecord: async ({ value }: KeptRecord) => void written.push(value) };
  const parts = { store, clock: { now: () => minutes * 60_000 } } as never;
  await releaseNumbersOfAway([{ ...aside, run: 'r', writtenAt: 0 }], [judgedKept({ aside, ...kept })], sourcesWith(), parts);
  expect(written).toEqual(isReleased ? [setAside()] : []);
});

const keptAs = (config: object) =>
  ssh({ lostGuest: async () => ({ kept: [{ digest: setAside().digest, config }] }) as never });

// biome-ignore format: this is a table
test.each<[string, object[], ...Given[]]>([
  ['its number is free', [setAside()], keptAs({ rootfs: OLD_DISK })],
  ['a disk that it now lacks is first recorded as an only copy', [{ unsaved: [OLD_DISK] }, setAside()], keptAs({ mp7: `${OLD_DISK},mp=/new,backup=1` })],
  ['nothing is decided while it cannot be read', [], keptAs({ rootfs: OLD_DISK }), unanswered('guestDetail')],
])('once root has restored a guest that was set aside without a backup, %s', async (_, expected, ...given) => {
  const aside = setAside({ isNumberHeld: true });
  const written: unknown[] = [];
  const store = { keptRecord: async () => ({ at: 0 }), writeRecord: async ({ value }: KeptRecord) => void written.push(value) };
  const parts = { store, clock: { now: () => 61 * 60_000 } } as never;
  const sources = sourcesWith(around({ kept: keeping([aside], 0, { unsaved: [] }) }), ...given);
  await releaseNumbersOfAway([{ ...aside, run: 'r', writtenAt: 0 }], [judgedKept({ aside })], sources, parts);
  expect(written).toEqual(expected);
});

test('a number stays held if a run has written its record again meanwhile', async () => {
  const aside = setAside({ isNumberHeld: true });
  const { written, parts } = storeWith(aside);
  const gone = judgedKept({ aside, guest: undefined, volids: [] });
  await releaseNumbersOfAway([{ ...aside, run: 'r', writtenAt: 5 }], [gone], sourcesWith(), parts);
  expect(written).toEqual([]);
});

const AT_HOME = { guest: { ...judgedKept().guest!, node: 'ovh2' }, inUse: [OLD_DISK] };

test.each<[string, Partial<JudgedKeptDisks>, boolean]>([
  ['on the node that kept them was put back by root', AT_HOME, true],
  ['on another node was not', { inUse: [OLD_DISK] }, false],
  ['during a restore was not', { ...AT_HOME, aside: setAside({ isNumberHeld: true }) }, false],
  ['of other names was not', { guest: AT_HOME.guest }, false],
])('a guest with its disks %s', (_, kept, isSwap) => {
  expect(findSwapsByRoot([judgedKept(kept)], storeWith().parts)).toHaveLength(isSwap ? 1 : 0);
});
