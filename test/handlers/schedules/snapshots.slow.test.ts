import { expect, test } from 'vitest';
import { snapshots } from '../../../handlers/schedules/snapshots.ts';
import { HOUR } from '../../integration/ssh-access/ssh-access.ts';
import { moment } from '../../support/setup/time.ts';
import { openAt } from './standing-clock.ts';

test.each([
  {
    when: 'New Year',
    at: '2027-12-31T23:07',
    hourly: ['20271231T2207', '20271231T2307', '20280101T0007'],
    daily: ['20271231T2207', '20271231T2307'],
    monthly: ['20271231T2207', '20271231T2307'],
    keptUntil: '2028-01-02 01:',
  },
  {
    when: 'the start of 29 February',
    at: '2028-02-28T23:07',
    hourly: ['20280228T2207', '20280228T2307', '20280229T0007'],
    daily: ['20280228T2207', '20280228T2307'],
    monthly: ['20280228T2207'],
    keptUntil: '2028-03-01 01:',
  },
  {
    when: 'the hour that spring skips',
    at: '2027-03-28T01:07',
    hourly: ['20270328T0007', '20270328T0107', '20270328T0207'],
    daily: ['20270328T0007'],
    monthly: ['20270328T0007'],
    keptUntil: '2027-03-29 04:',
  },
  {
    when: 'the hour that autumn has twice',
    at: '2027-10-31T02:07+02:00',
    hourly: ['20271031T0007', '20271031T0107', '20271031T0207'],
    daily: ['20271031T0007'],
    monthly: ['20271031T0007'],
    keptUntil: '2027-11-01 03:',
  },
])('over $when every hour, day and month has one snapshot', async ({ at, hourly, daily, monthly, keptUntil }) => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '1d', daily: '7d', monthly: '90d' } }] };
  const { world, turnTo } = await openAt(at, { automations: [snapshots], cluster: { house } });
  for (const hours of [0.5, 1, 1.5, 2]) await turnTo(moment(at) + hours * HOUR);
  const names = world.guest(120)!.snapshots.map(({ name }) => name);
  const of = (kind: string) => names.filter((name) => name.includes(kind)).map((name) => name.split('-').at(-1));
  expect({ hourly: of('hourly'), daily: of('daily'), monthly: of('monthly') }).toEqual({ hourly, daily, monthly });
  await world.oscar.says('snapshot list 120');
  // The cluster's clock does not stand, so the minute depends on how busy the machine is.
  await world.oscar.reads(`${names.length} snapshots`, keptUntil);
});
