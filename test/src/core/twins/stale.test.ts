import { expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import type { GuestHistory } from '../../../../src/core/twins/history.ts';
import { findStaleGuest, findStaleTwin, lastRanAloneAt, type StaleTwin } from '../../../../src/core/twins/stale.ts';
import { ran, restored, wiki } from './sample-twins.ts';

const first = { isFirst: true } as const;
const resumed = (from: number, seenAt: number) => ran(from, undefined, { seenAt, wasUnseen: true });
const DIED = ran(0, 100);
const BOOTED = wiki([DIED, ran(900)]);
const TOOK_OVER = restored(400, [ran(500)]);
const STANDBY = restored(50, []);
const [NOW, LATER] = [9000, 2 * DAY];

// biome-ignore format: one case on each line
test.each<[string, GuestHistory, GuestHistory, number, StaleTwin | undefined]>([
  ['the host boots after the spare has taken over', BOOTED, TOOK_OVER, NOW, 'here'],
  ['it is still dead', wiki([DIED]), TOOK_OVER, NOW, 'here'],
  ['the task of that restore was missed', BOOTED, wiki([ran(500, undefined, first)], { absentUntil: 400 }), NOW, 'here'],
  ['it boots before the spare’s copy is noticed', wiki([DIED, ran(510)]), restored(400, [ran(500, undefined, { seenAt: 520 })]), NOW, 'here'],
  ['it boots while the bot is off', wiki([DIED, ran(900, undefined, { seenAt: 5000 })]), TOOK_OVER, NOW, 'here'],
  ['it boots during the restore', wiki([DIED, ran(490)]), TOOK_OVER, NOW, undefined],
  ['the bot has never seen it down', wiki([ran(0, 100, { endSeenAt: 5000 }), ran(900, undefined, { seenAt: 5000 })]), TOOK_OVER, NOW, undefined],
  ['the copy is restored, and has not started', wiki([DIED]), restored(400, []), NOW, undefined],
  ['only the line was cut', wiki([DIED, resumed(0, 900)]), TOOK_OVER, NOW, undefined],
  ['after a power cut, a standby boots first', BOOTED, restored(50, [ran(840)]), NOW, undefined],
  ['a standby is started beside production', wiki([ran(0)]), TOOK_OVER, NOW, undefined],
  ['a standby runs for a drill', BOOTED, restored(50, [ran(500, 960)]), NOW, undefined],
  ['both were found running', wiki([ran(0, undefined, { seenAt: 600 })]), wiki([ran(500, undefined, { ...first, seenAt: 600 })]), NOW, undefined],
  ['production was restored before it had a twin', restored(600, [ran(700)]), TOOK_OVER, NOW, undefined],
  ['neither has run', wiki([]), wiki([]), LATER, undefined],

  ['the spare’s copy reboots between two polls', BOOTED, restored(400, [ran(500, 1000, { endSeenAt: 1015 }), ran(1005)]), NOW, 'here'],
  ['the stale one is seen running while it is down', BOOTED, restored(400, [ran(500, 1000), ran(1100)]), NOW, undefined],
  ['after a power cut, the stale one boots first', wiki([DIED, ran(2000)]), restored(400, [ran(500, 1000), ran(3000)]), NOW, undefined],
  ['or second', wiki([DIED, ran(3000)]), restored(400, [ran(500, 1000), ran(2000)]), NOW, 'here'],
  ['both lose their power between two polls', wiki([DIED, ran(900, 1005)]), restored(400, [ran(500, 1000, { endSeenAt: 1010 })]), NOW, 'here'],
  ['the line to the spare drops, and comes back', BOOTED, restored(400, [ran(500, 1000), resumed(500, 1200)]), NOW, 'here'],
  ['the line to the stale one drops, and comes back', wiki([DIED, ran(900, 1000), resumed(900, 1200)]), TOOK_OVER, NOW, 'here'],
  ['the spare boots after the guest was restored at home', wiki([DIED, ran(2000, undefined, first)], { restoredAt: 1900 }), restored(400, [ran(500, 1000), ran(3000)]), NOW, 'there'],
  ['the stale one has rebooted so often that its past is unknown', wiki([ran(900)], { runsSince: 800 }), TOOK_OVER, NOW, undefined],

  ['a standby has been stopped for less than a day', STANDBY, wiki([ran(0)]), DAY, undefined],
  ['for more', STANDBY, wiki([ran(0)]), LATER, 'here'],
  ['also if production has rebooted, and is stopped now', STANDBY, wiki([ran(0, 0.6 * DAY), ran(0.7 * DAY, 1.3 * DAY)]), LATER, 'here'],
  ['but no longer once it starts', restored(50, [ran(LATER - 60)]), wiki([ran(0)]), LATER, undefined],
  ['production has only been stopped for an hour', wiki([ran(0, LATER - 3600)]), restored(50, [ran(60)]), LATER, undefined],
  ['or since some time while the bot was off', wiki([ran(0, 100, { endSeenAt: LATER - 60 })]), restored(50, [ran(60)]), LATER, undefined],
  ['or since some time before its first look', wiki([]), wiki([ran(0, undefined, { seenAt: LATER - 60 })]), LATER, undefined],
  ['both have been stopped for days', wiki([DIED]), restored(50, [ran(500, 900)]), LATER, undefined],
  ['a standby is restored anew each night', restored(LATER - 60, []), wiki([ran(0)]), LATER, 'here'],
  ['a twin is restored after the other has stopped', restored(LATER - 60, []), wiki([ran(0, LATER - 900)]), LATER, undefined],

  ['as of a time before the takeover', BOOTED, TOOK_OVER, 450, undefined],
  ['as of a time before the verdict ended', BOOTED, restored(400, [ran(500, 1000)]), 950, 'here'],
  ['as of a time before a stopped twin started', restored(50, [ran(LATER)]), wiki([ran(0)]), LATER - 60, 'here'],
])('%s', (_, here, there, at, stale) => {
  expect(findStaleTwin(here, there, at)).toBe(stale);
  expect(findStaleTwin(there, here, at)).toBe(stale && { here: 'there', there: 'here' }[stale]);
});

test('each twin last ran alone until the other started, or until it stopped itself', () => {
  const standby = restored(50, [ran(840)]);
  expect([lastRanAloneAt(BOOTED, standby, NOW), lastRanAloneAt(standby, BOOTED, NOW)]).toEqual([100, 899]);
  expect(lastRanAloneAt(standby, wiki([ran(0)]), NOW)).toBeUndefined();
});

const sentTo = (node: string, isNewerThanBackups: boolean) =>
  wiki([ran(0)], { standbys: [{ node, vmid: 101, sentAt: LATER, volumes: [], isNewerThanBackups }] });

test.each<[string, GuestHistory, StaleTwin | undefined]>([
  ['gets fresh copies', sentTo('virt2', true), undefined],
  ['has older data than the backups', sentTo('virt2', false), 'here'],
  ['is not the one that gets the copies', sentTo('virt3', true), 'here'],
])('a twin that has been stopped for days, and %s', (_, original, stale) => {
  expect(findStaleGuest({ ...STANDBY, node: 'virt2' }, original, LATER)).toBe(stale);
});
