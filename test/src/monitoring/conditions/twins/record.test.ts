import { expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import {
  beginHistory,
  recordGuests,
  recordNetwork,
  recordTasks,
} from '../../../../../src/monitoring/conditions/twins/record.ts';
import type { GuestRow } from '../../../../../src/monitoring/detection/resources.ts';
import { plugged } from '../../../core/twins/sample-twins.ts';

const WIKI = { vmid: 101, type: 'lxc', name: 'wiki', node: 'virt1' } as const;
const since = (start: number) => (at: number) => ({ status: 'running', uptime: at - start });
const stopped = () => ({ status: 'stopped' });
const unknown = () => ({ status: 'unknown' });
const gone = () => undefined;
type State = (at: number) => Partial<GuestRow> | undefined;

/** The guests are listed at 1000, 2000 and so on. */
function listed(...states: State[]) {
  const history = beginHistory(500, 500, { guests: {} });
  for (const [index, state] of states.entries()) {
    const at = (index + 1) * 1000;
    const rows = state(at) ? [{ ...WIKI, ...state(at) } as GuestRow] : [];
    recordGuests(history, rows, at, { guests: Object.fromEntries(rows.map((row) => [row.vmid, row as never])) });
  }
  return history;
}

const first = { from: 900, seenAt: 1000, isFirst: true };
const ended = { ...first, until: 1000, endSeenAt: 2000 };

// biome-ignore format: one case on each line
test.each<[string, State[], object[]]>([
  ['a guest that goes on running has one run', [since(900), since(905)], [first]],
  ['a run ends when it was last seen', [since(900), since(900), stopped], [{ ...first, until: 2000, endSeenAt: 3000 }]],
  ['a reboot between two lists begins another', [since(900), since(1500)], [ended, { from: 1500, seenAt: 2000 }]],
  ['a guest that was only out of sight has run on', [since(900), unknown, since(900)], [ended, { from: 900, seenAt: 3000, wasUnseen: true }]],
  ['one whose node has booted has not', [since(900), unknown, since(2500)], [ended, { from: 2500, seenAt: 3000 }]],
  ['a stopped VM does not run for its backup', [stopped, () => ({ status: 'running', lock: 'backup', uptime: 5 })], []],
  ['a running one goes on', [since(900), (at) => ({ ...since(900)(at), lock: 'backup' })], [first]],
  ['so does a paused one', [since(900), () => ({ status: 'paused' })], [first]],
  ['a guest that is taken back goes on with its data', [since(900), gone, since(2500)], [ended, { from: 2500, seenAt: 3000 }]],
  ['also if its restore lists it without its name', [since(900), gone, () => ({ ...stopped(), name: 'CT101', lock: 'create' }), stopped], [ended]],
  ['another guest under that number has no past', [since(900), gone, () => ({ ...stopped(), name: 'shop' })], []],
])('%s', (_, states, runs) => expect(listed(...states).guests[101]?.runs).toEqual(runs));

test('only the last runs and the one after the restore are kept, and a guest that is gone for 90 days', () => {
  const history = listed(...Array.from({ length: 9 }, () => (at: number) => since(at - 5)(at)), gone);
  expect(history.guests[101]).toMatchObject({ runsSince: 2000, goneAt: 10_000, runs: { length: 8 } });
  expect(history.guests[101]?.runs[0]).toMatchObject({ seenAt: 1000, isFirst: true });
  recordGuests(history, [], 91 * DAY, { guests: {} });
  expect(history.guests).toEqual({});
});

test.each<[string, number[], boolean, number | undefined]>([
  ['that has left for another cluster is gone with the first list that lacks it', [101], false, 2000],
  ['that is about to leave, or is back, is there', [101], true, undefined],
  ['that is only missing from one list is there', [], false, undefined],
])('a guest %s', (_, away, isListed, goneAt) => {
  const history = listed(since(900));
  const row = { ...WIKI, ...since(900)(2000), tags: [] };
  recordGuests(history, isListed ? [row as never] : [], 2000, { guests: { 101: row }, away });
  expect(history.guests[101]?.goneAt).toBe(goneAt);
});

test('a guest whose config is set aside is gone, and not out of sight', () => {
  const history = listed(since(900));
  const row = { ...WIKI, status: 'unknown', tags: [] };
  recordGuests(history, [row as never], 2000, { guests: { 101: row }, held: { 101: { node: 'virt1' } } });
  expect([history.guests[101]?.goneAt, history.guests[101]?.isUnseen]).toEqual([2000, undefined]);
});

test('a host that is dead at the first look ran its guests until its last list', () => {
  const guests = { 101: { ...WIKI, status: 'running', tags: [] } };
  expect(beginHistory(900, 100, { guests, isSilent: true }).guests[101]).toMatchObject({
    isUnseen: true,
    runs: [{ until: 100 }],
  });
  expect(beginHistory(900, 900, { guests }).guests[101]?.runs).toEqual([]);
});

const RESTORE = {
  node: 'virt1',
  type: 'vzrestore',
  id: '101',
  user: 'root@pam',
  starttime: 1100,
  endtime: 1200,
  status: 'OK',
};

test.each([
  ['has worked makes the next run a first one, also if that was seen before', {}, true],
  ['has failed does not', { status: 'unable to restore CT 101' }, undefined],
  ['still runs does not yet', { endtime: undefined, status: undefined }, undefined],
])('a restore that %s', (_, more, isFirst) => {
  const history = listed(since(900), stopped, since(2500), since(3500));
  recordTasks(history, [{ ...RESTORE, ...more }]);
  expect(history.guests[101]?.runs.map((run) => run.isFirst)).toEqual([true, isFirst, undefined]);
});

test('a run keeps the time of its restore when another follows, also under a free number', () => {
  const history = listed(since(900), gone, since(2500));
  recordTasks(history, [{ ...RESTORE, starttime: 2100, endtime: 2200 }]);
  expect(history.guests[101]).toMatchObject({ restoredAt: 2100, runs: [{ restoredAt: 500 }, { isFirst: true }] });
});

test('a restore forgets the MAC address, and a backup task is kept once, with its end', () => {
  const history = listed(since(900));
  recordNetwork(history, 101, plugged(), 1000);
  const task = { node: 'virt1', type: 'vzdump', id: '', user: 'root@pam', starttime: 1100 };
  recordTasks(history, [task, { ...RESTORE, starttime: 400 }]);
  expect(history.guests[101]?.network).toBeDefined();

  recordTasks(history, [{ ...task, endtime: 1200 }, RESTORE]);

  expect(history).toMatchObject({ windowsSince: 0, backupWindows: [{ from: 1100, until: 1200 }] });
  expect([history.guests[101]?.restoredAt, history.guests[101]?.network]).toEqual([1100, undefined]);
});
