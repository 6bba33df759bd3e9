import { expect, test } from 'vitest';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';
import {
  AWAY_RECORDS,
  isGuestDestroyed,
  readRecentlySetAside,
  reservationsOfHeld,
  setAsideKey,
} from '../../../../src/core/store/set-aside.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';

const HELD = setAside({ isNumberHeld: true });

test.each([
  ['a free number without a record is a destroyed guest', true, [], 0, true],
  ['a number that is taken is not', false, [], 0, false],
  ['nor is one that waits for its restore', false, [HELD], 0, true],
  ['even after six days', false, [HELD], 6, true],
  ['a hold that nobody has ended lapses after a week', true, [HELD], 7, true],
  ['a guest that is missing after its restore was destroyed', true, [setAside()], 0, true],
  ['a hold in another cluster does not count', true, [{ ...HELD, cluster: 'offsite' }], 0, true],
])('%s', async (_, expected, records, days, isFree) => {
  const reader = { name: 'off', vmidFree: async () => isFree };
  const sources = { reader, kept: keeping(records, 0), clock: { now: () => toMs(days * DAY) } };
  expect(await isGuestDestroyed(103, sources)).toBe(expected);
});

test('a held number and its address are reserved against every request but the one that holds them', async () => {
  const records = await readRecentlySetAside(keeping([HELD, setAside({ vmid: 104 })], 0), 'off', 0);
  expect(reservationsOfHeld(records, undefined)).toEqual(['held/off/103', 'address/off/10.1.0.103']);
  expect(reservationsOfHeld(records, 'r-0')).toEqual([]);
});

test.each([
  ['a guest that has left for another cluster keeps its number after a week', HELD, HELD.until, 1],
  ['not by the mark of an earlier record', HELD, HELD.until - 1, 0],
  ['nor once it is restored', setAside(), HELD.until, 0],
])('%s', async (_, record, until, count) => {
  const mark = { shelf: AWAY_RECORDS, key: setAsideKey(record), value: { until }, run: 'r-0', at: 0 };
  const entries = async (shelf: string) => (shelf === AWAY_RECORDS ? [mark] : keeping([record], 0).entries(shelf));
  expect(await readRecentlySetAside({ entries }, 'off', toMs(30 * DAY))).toHaveLength(count);
});
