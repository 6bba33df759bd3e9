import { expect, test } from 'vitest';
import {
  endsToFollow,
  isClosingUnderWay,
  judgeUnread,
  type UnreadGuest,
  visitsInTurn,
  whenToAlert,
} from '../../../../handlers/schedules/access/round.ts';
import type { GrantPeriod } from '../../../../handlers/ssh/grants/history.ts';
import type { Closer, GuestAccessCheck } from '../../../../handlers/ssh/grants/memories.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';

const [SECOND, MINUTE] = [1000, 60_000];
const READ_AT = NOW - 10 * MINUTE;

const runsOutAt = (at: number): GrantPeriod => ({
  grant: granted({ until: formatStamp(at) }),
  fromMs: 0,
  untilMs: Number.POSITIVE_INFINITY,
});
const removedAt = (untilMs: number): GrantPeriod => ({ grant: granted({ until: undefined }), fromMs: 0, untilMs });

test.each<[string, GrantPeriod, boolean, boolean?]>([
  ['leaves a grant alone that has a second left', runsOutAt(NOW + SECOND), false],
  ['leaves a grant alone that has no end', removedAt(Number.POSITIVE_INFINITY), false],
  ['follows a grant from its end on', runsOutAt(NOW), true],
  ['follows no grant by a clock in doubt', runsOutAt(NOW), false, true],
  ['follows an old end while its record is there', runsOutAt(READ_AT - MINUTE), true],
  ['follows a grant that was removed after the last read', removedAt(READ_AT + 1), true],
  ['is done with a grant that was removed by the last read', removedAt(READ_AT), false],
])('a round %s', (_, period, isFollowed, isClockInDoubt = false) => {
  expect(endsToFollow([period], { now: NOW, seenUntil: READ_AT, isClockInDoubt })).toEqual(isFollowed ? [period] : []);
});

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);

// biome-ignore format: one case on each line
test.each<[string, Closer, GrantPeriod[], number[]]>([
  ['the twenty that have waited longest', 'access-after-start', [], upTo(20)],
  ['a guest whose grant has run out first, and twenty more', 'access-ended', [runsOutAt(NOW)], [21, ...upTo(20)]],
  ['no guest sooner whose grant a person has removed', 'access-ended', [removedAt(NOW)], upTo(20)],
  ['all at night', 'access-reconcile', [], upTo(22)],
])('of 22 guests that are due, a round reads %s', (_, schedule, endsOfLast, expected) => {
  const due = upTo(22).map((id) => ({ id, check: id === 0 ? {} : { triedAt: id }, ends: id === 21 ? endsOfLast : [] }));
  expect(visitsInTurn(due.toReversed(), schedule).map(({ id }) => id)).toEqual(expected);
});

test.each<[string, Partial<UnreadGuest>, boolean, boolean]>([
  ['is let go after its boot if it never had a grant', {}, false, false],
  ['is tried again while it boots', { uptime: 299 }, true, false],
  ['is worth an alert after a start if it had a grant', { hadGrant: true }, true, true],
  ['is worth an alert after a start if it has a problem', { hasProblem: true }, true, true],
  ['is worth an alert if a grant has run out', { hadGrant: true, hasStarted: false, hasEnd: true }, true, true],
  ['is only tried again if it was due for another reason', { hasStarted: false }, true, false],
])('a guest that cannot be read %s', (_, more, triesAgain, alerts) => {
  const guest = { hadGrant: false, hasProblem: false, hasStarted: true, hasEnd: false, uptime: 300, ...more };
  expect(judgeUnread(guest)).toEqual({ triesAgain, alerts });
});

const ASKED: GuestAccessCheck = { asked: { at: NOW, requests: ['r1'], cameBack: [], disabled: [] } };
const leftTo = (closer: Closer, ago = 0): GuestAccessCheck => ({
  closers: [closer],
  pause: { first: NOW - ago, last: NOW },
});

// biome-ignore format: one case on each line
test.each<[string, GuestAccessCheck, Partial<Parameters<typeof isClosingUnderWay>[1]>, boolean]>([
  ['does not wait if nobody closes anything', {}, {}, false],
  ['waits for the bot’s request', ASKED, {}, true],
  ['does not wait for a request that has failed before', { ...ASKED, whyNotClosed: 'no SSH' }, {}, false],
  ['waits for another schedule', leftTo('access-after-start', 5 * MINUTE - 1), {}, true],
  ['waits for it no longer than five minutes', leftTo('access-after-start', 5 * MINUTE), {}, false],
  ['does not wait for a schedule that is off', leftTo('access-after-start'), { runs: () => false }, false],
  ['does not wait for one that has had its turn', { ...leftTo('access-after-start'), hadTurn: ['access-after-start'] }, {}, false],
  ['does not wait for the night', leftTo('access-reconcile'), {}, false],
  ['waits for no other schedule at night', leftTo('access-after-start'), { schedule: 'access-reconcile' }, false],
])('the alert about open access %s', (_, check, more, expected) => {
  expect(isClosingUnderWay(check, { schedule: 'access-ended', now: NOW, runs: () => true, ...more })).toBe(expected);
});

test.each([
  ['at once if nothing is under way', undefined, false, NOW],
  ['after five minutes if a closing is under way', undefined, true, NOW + 5 * MINUTE],
  ['at once when that closing has failed', NOW + MINUTE, false, NOW],
  ['no later than it was due before', NOW - MINUTE, false, NOW - MINUTE],
])('the alert about open access is shown %s', (_, earlier, isUnderWay, expected) => {
  expect(whenToAlert(earlier, isUnderWay, NOW)).toBe(expected);
});
