import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { T0 } from '../../timeline.ts';
import { DrivesDriver } from './drives-driver.ts';

describe('a stall', () => {
  const writes = (syncing: number, health = 'ONLINE') => ({
    'ssh:ovh1/txgs': { pools: [{ name: 'tank', health, syncing }] },
  });
  const minutes = (node: DrivesDriver, many: number, answers: (n: number) => Record<string, unknown>) =>
    Array.from({ length: many }, (_, n) => node.answers(60, answers(n))).flat();

  test('is a transaction group that is not written for minutes, not a busy pool, and ends with the next one', () => {
    const node = new DrivesDriver();
    expect(minutes(node, 20, (n) => writes(Math.floor(n / 3)))).toEqual([]);
    expect(minutes(node, 6, () => writes(50))).toEqual(['opens critical: ZFS pool STALLS: tank on ovh1']);
    expect(minutes(node, 6, () => ({ 'ssh:ovh1/txgs': 504 }))).toEqual([]);
    expect(minutes(node, 1, () => writes(51))).toEqual(['ends info: The disks of ovh1 answer in time again']);
  });

  test('of a suspended pool is left to the alert about that', () => {
    expect(minutes(new DrivesDriver(), 9, () => writes(50, 'SUSPENDED'))).toEqual([
      'opens critical: ZFS pool SUSPENDED: tank on ovh1',
    ]);
  });

  const hour = (bad: number, high: object, low: object = { iowait: 0.01 }) => ({
    'rrddata?timeframe=hour': Array.from({ length: 60 }, (_, n) => ({ time: n * 60, ...(n < 60 - bad ? low : high) })),
  });
  const SLOW = 'opens warning: Disks are SLOW on ovh1: it waits for them';

  test.each([{ iowait: 0.6 }, { pressureiofull: 85 }])('is a quarter of an hour of %j, and ends with calm', (high) => {
    const node = new DrivesDriver();
    const low = Object.fromEntries(Object.keys(high).map((field) => [field, 0]));
    expect([5, 20, 0].map((bad) => node.answers(900, hour(bad, high, low)))).toEqual([
      [],
      [SLOW],
      ['ends info: The disks of ovh1 answer in time again'],
    ]);
  });

  test('is no backup and no scrub', () => {
    const during = (work: Record<string, unknown>) =>
      new DrivesDriver().answers(0, { ...work, ...hour(40, { iowait: 0.6 }) });
    const backup = (node: string, endtime?: number) => ({ '/cluster/tasks': [{ type: 'vzdump', node, endtime }] });
    const scrub = { 'disks/zfs/tank': { scan: 'scrub in progress since Sun Dec 13 00:24:01 2026' } };
    expect([backup('ovh1'), backup('ovh1', T0 - 300), scrub].flatMap(during)).toEqual([]);
    expect([backup('ovh2'), backup('ovh1', T0 - DAY)].flatMap(during)).toEqual([SLOW, SLOW]);
  });
});
