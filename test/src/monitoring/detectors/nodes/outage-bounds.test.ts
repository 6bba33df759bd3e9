import { expect, test } from 'vitest';
import { die, lose } from '../../node-timelines.ts';
import { T0, told } from '../../timeline.ts';
import { cluster, failOver, lastOfKind, NEVER, returnAt, task } from '../ha/ha-timelines.ts';

test.each([
  ['ran on until its reset, and booted between two polls', 60, 102],
  ['answered only after it had booted', 130, 47],
])('a node without quorum that %s gives no later sign of life for its guests', (_, answersFrom, ranUntil) => {
  const line = cluster().until(60).node('ovh2', { quorate: false, state: 'unknown' });
  line.jobs['103-0']!.every = NEVER;
  for (let t = answersFrom; t < 240; t += 20) line.until(t).poll('ovh2');
  failOver(line.until(240), 215);
  expect(lastOfKind(told(line.until(310).observations), 'ha-failover')).toMatchObject({
    dataLoss: { lastAlive: T0 + ranUntil, seconds: [247, 327] },
    facts: { downtime: 235 - ranUntil },
  });
});

test('after the bot was away for two hours, a node that was seen to fail is back since its boot', () => {
  const line = lose(cluster()).until(130);
  failOver(line, 175);
  task(line.node('ovh2', { up: true, state: 'online' }), 'startall', 'ovh2', 400, 407);
  const news = returnAt(line, 7200);
  expect(lastOfKind(news, 'ha-failover').facts?.downtime).toBe(148);
  expect(lastOfKind(news, 'node-back').text).toBe('ovh2 is back, after at most 6 min');
});

test('the loss includes what a node wrote that returned and failed again while the bot was away', () => {
  const line = cluster().until(60);
  line.jobs['103-0']!.every = NEVER;
  die(line, 'ovh2');
  const seen = line.until(130).observations.length;
  die(line.node('ovh2', { up: true, state: 'online' }).until(900), 'ovh2');
  line.observations.splice(seen);
  failOver(line, 1050);
  expect(lastOfKind(returnAt(line, 1100), 'ha-failover').dataLoss?.seconds?.[1]).toBeGreaterThan(900);
});
