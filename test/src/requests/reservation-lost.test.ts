import { expect, test } from 'vitest';
import { againIfReservationLost, ReservationLost } from '../../../src/requests/reservation-lost.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { matching, PLAN } from './samples.ts';

// biome-ignore format: this is a table
test.each([
  ['vmid/off/103', 4, /^vmid 103 .*r2/, /^choose another/],
  ['address/off/10.0.0.1', 4, /^address 10.0.0.1 /, /^choose another/],
  ['hostname/off/web', 1, /^hostname web /, /^choose another/],
  ['site/off/a.example', 1, /^site a.example /, /^choose another/],
  ['grant/off/103/alice', 1, /access of alice to 103/, /^wait.*id:r2/],
])('a request that keeps losing %s is planned %i times', async (slot, rounds, why, next) => {
  let planned = 0;
  const lose = async () => {
    planned += 1;
    throw new ReservationLost(PLAN, { slot, by: 'r2' });
  };
  const [expectedWhy, expectedNext] = matching([why, next]);
  expect(await failureOf(againIfReservationLost(lose))).toMatchObject({ kind: 'conflict', why: expectedWhy, next: expectedNext });
  expect(planned).toBe(rounds);
});
