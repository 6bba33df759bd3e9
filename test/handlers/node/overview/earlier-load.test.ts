import { expect, test } from 'vitest';
import { intervalAt, periodFor } from '../../../../handlers/node/overview/earlier-load.ts';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { LoadSample } from '../../../../src/core/cluster/load-history.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { expectOutcome, type Row, typed } from '../../../support/commands/command-cases.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { type Given, guest, manyGuests, off, world } from '../../../support/commands/scenario.ts';

test.each([
  [50 * MINUTE, 9, 'hour'],
  [HOUR, 9, 'week'],
  [HOUR, 8, 'day'],
  [2 * DAY, 8, 'week'],
  [7 * DAY, 9, 'month'],
])('a time %i s ago on version %i is read from the last %s', (age, major, period) => {
  expect(periodFor(age, major)).toBe(period);
});

const HISTORY = [{ at: 1800, cpu: 0.1 }, { at: 3600, cpu: 0.2 }, { at: 5400 }, { at: 7200, cpu: 0 }];

test.each([
  ['the start of an interval', 1800, { from: 1800, at: 3600, cpu: 0.2 }],
  ['its last second', 3599, { from: 1800, at: 3600, cpu: 0.2 }],
  ['a gap', 3600, undefined],
  ['a load of zero', 5400, { from: 5400, at: 7200, cpu: 0 }],
  ['a minute that is not written yet', 7260, { from: 5400, at: 7200, cpu: 0 }],
  ['a time long after the last row', 9000, undefined],
  ['a time before the history', 0, undefined],
])('the interval of %s', (_, moment, interval) => expect(intervalAt(moment, HISTORY)).toEqual(interval));

const twoHoursAgo = (sample: Partial<LoadSample>) => [
  { at: NOW / 1000 - 2 * HOUR },
  { at: NOW / 1000 - 1.5 * HOUR, ...sample },
];
const RECORDED: Record<number, Partial<LoadSample>> = {
  103: { cpu: 0.1, cores: 2, diskRead: 0, diskWritten: 0 },
  200: { cpu: 0.97, cores: 4, memoryUsed: 2 ** 30, diskRead: 1024, diskWritten: 1024 },
};
const keeping =
  (...vmids: number[]): Given =>
  (scenario) => {
    world({ guests: scenario.world.guests.filter(({ vmid }) => vmids.includes(vmid)) })(scenario);
  };
const unreadable =
  (vmid: number): Given =>
  ({ world }) => {
    world.histories![vmid] = undefined;
  };
const recorded: Given = ({ world }) => {
  world.histories = Object.fromEntries([103, 200, 300].map((vmid) => [vmid, twoHoursAgo(RECORDED[vmid] ?? {})]));
};

const expectTop = (expected: unknown, ...given: Given[]) =>
  expectOutcome(
    ({ options, world }) => answerOf('top', options, world),
    expected,
    typed({ at: '2h' }),
    recorded,
    ...given,
  );

const BOTH = [
  ['Most CPU', '200 win 3.9 cores, 103 robotoff 0.20 cores'],
  ['Most memory', '200 win 1 GiB'],
  ['Most disk', '200 win 2 KiB/s'],
];
const AVERAGES = /^Averages from \d\d:\d\d .* to \d\d:\d\d/;

// biome-ignore format: this is a table
test.each<Row>([
  ['names the guest that was busy, though it is stopped now', { tone: 'plain', lines: [AVERAGES], table: { rows: BOTH } }, keeping(103, 200), guest(200, { status: 'stopped' })],
  ['gives a gap no row', { lines: [AVERAGES, /^Nothing was recorded.*: 300/], table: { rows: [['Most CPU', '103 robotoff 0.20 cores']] } }, keeping(103), guest(300, {})],
  ['warns of a history that cannot be read', { tone: 'warning', lines: [AVERAGES, /could not be read.*: 200 win/] }, keeping(103, 200), unreadable(200)],
  ['does not ask a node that is off', { title: /is unknown$/, tone: 'warning' }, keeping(103), off('ovh1')],
  ['asks for a node among many guests', { refused: 'bad-input', next: /top node:/ }, manyGuests(101)],
  ['reads all guests of one node', { lines: expect.arrayContaining(['ovh1: its own load is unknown']) }, manyGuests(101), typed({ node: 'ovh1' })],
  ['does not take a day for its midnight', { refused: 'bad-input', why: /without a time/ }, typed({ at: 'yesterday' })],
  ['does not look ahead', { refused: 'bad-input', why: /not come yet/ }, typed({ at: 'tomorrow 03:00' })],
  ['does not look beyond the history', { refused: 'conflict', why: /30 days/ }, typed({ at: '31d' })],
])('top at: %s', (_, expected, ...given) => expectTop(expected, ...given));
