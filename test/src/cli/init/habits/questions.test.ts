import { expect, test } from 'vitest';
import { readHabitAnswer } from '../../../../../src/cli/init/habits/questions.ts';
import type { Habit } from '../../../../../src/cli/init/habits/types.ts';
import { siteOf } from './surveyed-sites.ts';

test.each<[Habit, string, string | RegExp]>([
  ['storage', 'TANK', 'tank'],
  ['storage', 'local-zfs', /no storage for containers local-zfs. Choose from: local, tank/],
  ['vlan', '5000', /from 1 to 4094/],
  ['address', '192.168.1.100 – 150/24', '192.168.1.100-192.168.1.150/24'],
  ['address', '192.168.1.50/24', /every container the same address/],
  ['address', 'none', 'none'],
  ['range', '200-150', /two rising numbers/],
  ['gateway', 'x=10.0.0.1', /no node x/],
  ['gateway', 'router', /must be an IPv4 address/],
  ['replicateTo', 'b', /a ZFS storage that two nodes have/],
  ['rules', 'Backup onboot', 'backup, onboot'],
  ['rules', 'backups', /no house rule backups/],
])('the answer about %s, %s, is read as %s', (habit, typed, expected) => {
  const settled = habit === 'gateway' ? { address: '10.0.0.{vmid}/24' } : { storage: 'tank' };
  const answer = readHabitAnswer(habit, typed, siteOf([]), settled);
  expect(answer).toEqual(
    typeof expected === 'string' ? { value: expected } : { problem: expect.stringMatching(expected) },
  );
});
