import { expect, test } from 'vitest';
import { isMissedTooLong, noticeAbout } from '../../../../handlers/schedules/snapshots/problems.ts';

const [MINUTE, DAY] = [60_000, 86_400_000];
const NOW = 100 * DAY;

test.each([
  ['is no problem before 45 minutes', 45 * MINUTE - 1, false],
  ['is a problem after 45 minutes', 45 * MINUTE, true],
])('a snapshot that waits for a busy guest %s', (_, waited, expected) => {
  expect(isMissedTooLong(NOW - waited, NOW)).toBe(expected);
});

test.each<[string, string[], number | undefined, boolean, string[]]>([
  ['is posted for the first problem', ['a'], undefined, true, ['a']],
  ['is edited while the problems stay', ['a', 'b'], MINUTE, false, ['a', 'b']],
  ['is edited when one is hidden, and remembers that one', ['b'], MINUTE, false, ['a', 'b']],
  ['is posted anew for a new problem', ['a', 'c'], MINUTE, true, ['a', 'b', 'c']],
  ['is edited for a problem that is back within two days', ['a'], 2 * DAY - 1, false, ['a', 'b']],
  ['is posted anew for one that is back after two days', ['a'], 2 * DAY, true, ['a']],
])('the notice about snapshots that are not possible %s', (_, problems, ago, isNew, subjects) => {
  const told = ago === undefined ? undefined : { key: 'old', subjects: ['a', 'b'], at: NOW - ago };
  expect(noticeAbout(problems, told, NOW)).toEqual({ key: isNew ? `snapshots/left/${NOW}` : 'old', subjects, at: NOW });
});
