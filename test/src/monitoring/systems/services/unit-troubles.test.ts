import { expect, test } from 'vitest';
import { DEAD, FAILED, ServicesDriver } from './services-driver.ts';

const STARTING = { active: 'activating', sub: 'start' };

test.each([
  [FAILED, 'FAILED'],
  [DEAD, 'STOPPED'],
  [{ ...DEAD, type: 'oneshot', remains: 'yes' }, 'STOPPED'],
  [{ ...DEAD, load: 'masked' }, 'MASKED'],
  [{ ...DEAD, load: 'not-found' }, 'NOT FOUND'],
  [{ ...DEAD, load: 'bad-setting' }, 'FAILED'],
])('a service that the config names %j is posted once as %s, and resolved only when it runs', (unit, is) => {
  const cluster = new ServicesDriver();
  cluster.unit = unit;
  expect(cluster.lives(2)).toEqual([]);
  expect(cluster.lives(3)).toEqual([`Service ${is}: mongod in 104 db`]);
  expect(cluster.news[0]).toMatchObject({ kind: 'guest-service-failed', guest: { vmid: 104 } });
  cluster.unit = STARTING;
  expect(cluster.lives(2)).toEqual([]);
  cluster.unit = {};
  expect(cluster.lives(1)).toEqual([expect.stringMatching(/^mongod in 104 db .*runs/)]);
});

test('a service that the config names that starts slowly is no alarm until ten minutes, and a job that ended well is none', () => {
  const cluster = new ServicesDriver();
  cluster.unit = { ...DEAD, type: 'oneshot' };
  expect(cluster.lives(4)).toEqual([]);
  cluster.unit = STARTING;
  expect(cluster.lives(10)).toEqual([]);
  expect(cluster.lives(1)).toEqual(['Service STUCK: mongod in 104 db']);
});
