import { describe, expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { gistOf } from '../../detector-driver.ts';
import { copiedAt, jobOf, NINE, Node } from './replicating-node.ts';

const running = (vmid: number, more: object = {}) =>
  jobOf(vmid, { pid: 7, last_try: NINE, next_sync: NINE + 300, ...more });
const moving = (seconds: number) => `${seconds}M`;

describe('a long run', () => {
  test.each([
    ['prints the same figure each time', () => '219M', { '100-0': 6, '103-0': 6 }],
    [
      'stops sending after 20 minutes',
      (seconds: number) => moving(Math.min(seconds, 1200)),
      { '100-0': 26, '103-0': 26 },
    ],
    ['goes on sending', moving, { '100-0': 61, '103-0': 61 }],
    ['has a log that cannot be read', undefined, { '100-0': 10, '103-0': 10 }],
  ])('that %s is reported with the job behind it', (_, sent, minutes) => {
    const node = Object.assign(new Node(), { sent });
    expect(node.minutesUntilAlerts([running(100), jobOf(103)], 70 * MINUTE)).toEqual(minutes);
    expect(node.news).toHaveLength(2);
    expect(node.states(NINE + 70 * MINUTE)).toEqual(['bad', 'bad']);
  });

  test('that makes a first copy raises no alert for two days, nor does the new job behind it, nor its end', () => {
    const node = Object.assign(new Node(), { sent: moving });
    const waiting = jobOf(103, { last_sync: 0, last_try: 0, next_sync: 300 });
    expect(node.minutesUntilAlerts([running(100, { last_sync: 0 }), waiting], 2 * DAY, HOUR)).toEqual({});
    expect(node.states(NINE + 2 * DAY)).toEqual(['excused', 'excused']);
    expect(node.logRequests.at(-1)).toContain(`?start=${(2 * DAY - HOUR) / 30}&`);
    const ended = jobOf(100, { ...copiedAt(NINE), duration: 2 * DAY + 30 });
    expect(node.looks([ended, waiting], NINE + 2 * DAY + MINUTE)).toEqual([]);
  });

  test('that hangs in a first copy is reported after two hours, and the older copy behind it at once', () => {
    const minutes = new Node().minutesUntilAlerts([running(100, { last_sync: 0 }), jobOf(103)], 2 * HOUR, 2 * MINUTE);
    expect(minutes).toEqual({ '100-0': 120, '103-0': 6 });
  });

  test('that has ended after days leaves the alert open until the copy is recent', () => {
    const node = new Node();
    node.minutesUntilAlerts([running(100)], 10 * MINUTE);
    const end = NINE + 3 * DAY;
    expect(node.looks([jobOf(100, { ...copiedAt(NINE), duration: 3 * DAY })], end)).toEqual([]);
    expect(node.states(end)).toEqual(['bad']);
    expect(gistOf(node.looks([jobOf(100, copiedAt(end))], end + MINUTE))).toEqual(['replication-recovered info ends']);
    expect(node.states(end + MINUTE)).toEqual(['good']);
  });

  test('that hung before monitoring began is reported at the first look, as an existing problem', () => {
    expect(new Node().looks([running(100)], NINE + 30 * MINUTE)).toMatchObject([{ facts: { isFromBefore: true } }]);
  });

  test('is not asked for its log while it is short', () => {
    const node = new Node();
    node.minutesUntilAlerts([running(100)], 4 * MINUTE);
    expect([node.logRequests, node.states(NINE + 4 * MINUTE)]).toEqual([[], ['good']]);
  });
});
