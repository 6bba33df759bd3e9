import { expect, test } from 'vitest';
import { gist, Timeline, told } from '../../timeline.ts';

/** What a master wrote before it died, read by a bot that has just started. */

/** HA gave 103 up before the last thing that the master wrote. */
function firstSeenBy(clockBehind: number, masterDied: boolean) {
  const line = new Timeline().guest(103, 'robotoff', 'ovh3');
  line.via = 'ovh2';
  line.until(60).service('ct:103', { crm: 'error', state: 'error' });
  line.node('ovh1', { up: !masterDied }).until(660);
  const late = line.observations.filter(({ at }) => at >= line.at - 60);
  return gist(told(late.map((one) => ({ ...one, at: one.at - clockBehind })))).filter((text) => text.includes('103'));
}

test('the old file of a dead HA master is not believed, also by a bot whose clock is behind', () => {
  expect(firstSeenBy(0, false)).toEqual(['service-error 103']);
  expect(firstSeenBy(0, true)).toEqual([]);
  expect(firstSeenBy(600, true)).toEqual([]);
});
