import { expect, test } from 'vitest';
import { ServicesDriver } from './services-driver.ts';

test('a service that the config names that runs at every look but restarts in between is a loop, and old restarts are none', () => {
  const cluster = new ServicesDriver([]).names([{ guests: [104], units: ['mongod'] }]);
  const unit = { restarts: 500 };
  cluster.unit = unit;
  expect(cluster.lives(2)).toEqual([]);
  expect(cluster.lives(8, () => unit.restarts++)).toEqual(['Service RESTARTS in a loop: mongod in 104 db']);
  expect(cluster.lives(14)).toEqual([]);
  expect(cluster.lives(1)).toEqual(['mongod in 104 db runs again']);
});
