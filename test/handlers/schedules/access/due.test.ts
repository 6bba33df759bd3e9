import { expect, test } from 'vitest';
import { hasStartedAnew, type Signs, whyDue } from '../../../../handlers/schedules/access/due.ts';
import type { GuestAccessCheck } from '../../../../handlers/ssh/grants/memories.ts';

const [MINUTE, DAY] = [60_000, 86_400_000];
const NOW = 100 * DAY;
const READ = { start: { node: 'a', at: NOW - 9 * DAY, isChecked: true }, triedAt: NOW - MINUTE, verdict: 'v' };
const STUCK: GuestAccessCheck = {
  ...READ,
  closers: ['access-ended'],
  hadTurn: ['access-ended'],
  under: 'old',
  pause: { first: NOW - 9 * MINUTE, last: NOW - MINUTE },
};
const PROBLEM = { ...STUCK, closers: undefined, problem: {} as GuestAccessCheck['problem'] };

// biome-ignore format: this is a table
test.each<[string, GuestAccessCheck, Partial<Signs>, string | undefined]>([
  ['of which nothing is known', {}, {}, undefined],
  ['whose sighting is judged as before', READ, { sighting: { at: NOW, verdict: 'v' } }, undefined],
  ['whose sighting is judged otherwise now', READ, { sighting: { at: 0, verdict: 'w' } }, 'news'],
  ['that has started', READ, { hasStarted: true }, 'news'],
  ['in which a grant has ended', READ, { unseenEnd: NOW }, 'news'],
  ['with an account from the memory of 0.14.0', { owners: { dana: 'access-ended' } }, {}, 'retry'],
  ['that could not be closed, during the pause', STUCK, { under: 'old' }, undefined],
  ['the same after the pause', STUCK, { now: NOW + 7 * MINUTE }, 'retry'],
  ['the same a day after the last try', { ...STUCK, pause: { first: 0, last: NOW - DAY } }, {}, 'retry'],
  ['the same after an update of its node', STUCK, { under: 'new' }, 'news'],
  ['the same for a schedule that has not had its turn', { ...STUCK, hadTurn: [] }, {}, 'look'],
  ['the same for a schedule that has nothing to close', { ...STUCK, hadTurn: [] }, { schedule: 'access-after-start' }, undefined],
  ['the same at night', { ...STUCK, closers: ['access-reconcile'], hadTurn: ['access-reconcile'] }, { schedule: 'access-reconcile' }, 'look'],
  ['after the bot’s own request', { ...STUCK, asked: { at: 0, requests: [], cameBack: [], disabled: [] } }, {}, 'look'],
  ['with an alert, during the pause', PROBLEM, {}, undefined],
  ['with an alert, after somebody has changed its access', PROBLEM, { changedAt: NOW }, 'news'],
  ['that could not be read, once a command has read it', { ...PROBLEM, isUnread: true }, { sighting: { at: NOW, verdict: 'v' } }, 'news'],
  ['whose agent may still be starting', { ...PROBLEM, start: { ...READ.start, isChecked: false } }, { uptime: 600 }, 'look'],
])('when a guest is read %s', (_, check, signs, expected) => {
  expect(whyDue(check, { schedule: 'access-ended', now: NOW, uptime: 9 * 86_400, hasStarted: false, ...signs })).toBe(expected);
});

// biome-ignore format: this is a table
test.each<[string, number, GuestAccessCheck, Parameters<typeof hasStartedAnew>[2], boolean]>([
  ['whose uptime lags a little', 9 * 86_400 - 20, READ, {}, false],
  ['that has rebooted', 60, READ, {}, true],
  ['on another node', 9 * 86_400, { start: { ...READ.start, node: 'b' } }, {}, true],
  ['that has run since before its first grant', 7200, {}, { here: NOW - MINUTE, anywhere: 0 }, false],
  ['that may be a new copy', 7200, {}, { anywhere: 0 }, true],
  ['on a site without grants', 60, {}, {}, false],
])('whether a guest has started %s', (_, uptime, check, firstGrant, expected) => {
  expect(hasStartedAnew({ node: 'a', uptime }, check, firstGrant, NOW)).toBe(expected);
});
