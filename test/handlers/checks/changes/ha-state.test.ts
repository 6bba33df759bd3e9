import { expect, test } from 'vitest';
import { makesHaStart, makesHaStop } from '../../../../handlers/checks/changes/ha-state.ts';
import { ha, haRule, replication, start } from '../sample-changes.ts';

test('HA starts and stops nothing for a replication job that is added, or for a rule', () => {
  const changes = [replication({ how: 'add' as never }), haRule()];
  expect([...changes.filter(makesHaStart), ...changes.filter(makesHaStop)]).toEqual([]);
});

test.each([
  [ha({ state: 'started' }), true, false],
  [ha({ how: 'add' }), true, false],
  [ha({ how: 'add', state: 'stopped' }), false, true],
  [ha({ state: 'disabled' }), false, true],
  [ha({ state: 'ignored' }), false, false],
  [ha(), false, false],
  [start(), false, false],
])('HA starts or stops a guest after %j: %s, %s', (change, starts, stops) => {
  expect([makesHaStart(change), makesHaStop(change)]).toEqual([starts, stops]);
});
