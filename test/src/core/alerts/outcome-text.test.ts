import { expect, test } from 'vitest';
import type { ShownOutcome } from '../../../../src/core/alerts/outcome.ts';
import { checkedLines, copyLines, summarizeOutcomes } from '../../../../src/core/alerts/outcome-text.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { backup, DOWN, HEALTHY, NOW, replica, runs, T, UNREAD } from '../../incidents/outcomes/sample-outcomes.ts';

test.each<[string, ShownOutcome[], string, string[]]>([
  [
    'all is good',
    HEALTHY,
    'good',
    ['2 guests run. All have a backup from the last 26 hours, and 1 replica is current.'],
  ],
  [
    'one of two jobs of a guest is behind',
    [...HEALTHY, backup(102, { state: 'bad', why: 'none was found' }, 'nas')],
    'warning',
    [
      'Backup of 102 g102 on nas: none was found.',
      '2 guests run. 1 guest has a backup from the last 26 hours, and 1 replica is current.',
    ],
  ],
  [
    'a guest is down',
    [runs(101, DOWN)],
    'warning',
    ['Guest 101 g101: its start failed. Last seen running: Sat 21 Nov 00:00 UTC.'],
  ],
  [
    'a replica is excused',
    [replica(101, { state: 'excused', until: T + HOUR, by: 'its first run' })],
    'plain',
    ['Replica of 101 g101 on pve2: waiting for its first run until 02:00 UTC.'],
  ],
  [
    'guests are unknown',
    [runs(101, UNREAD), runs(102, UNREAD), runs(103)],
    'plain',
    ['Guests 101 g101, 102 g102: unknown (the node does not answer).', '1 guest runs.'],
  ],
  ['a state is accepted', [{ ...replica(101, DOWN), isAccepted: true }], 'good', [expect.stringMatching(/^Expected/)]],
])('when %s, the tone and the lines say so', (_, outcomes, tone, lines) => {
  const summary = summarizeOutcomes(outcomes, { now: NOW, zone: 'UTC' });
  expect(summary.tone).toBe(tone);
  expect([...summary.doubts, ...checkedLines([summary.counts])].map(cardTextAsString)).toEqual(lines);
});

test('a sync that has not copied last night’s backups yet says that nothing is overdue, unless it is late', () => {
  const copy = { copied: 0, owed: 3, leftOut: 0, listedAt: T };
  const lineOf = (outcome: ShownOutcome) =>
    copyLines({ ...outcome, copy }, 'UTC')
      .map(cardTextAsString)
      .join();
  expect(lineOf(runs(101))).toMatch(/0 of 3 groups .* No copy is known to be overdue\.$/);
  expect(lineOf(runs(101, DOWN))).not.toContain('overdue');
});
