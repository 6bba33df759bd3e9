import { randomBytes } from 'node:crypto';
import { URI } from 'otpauth';
import { expect, test } from 'vitest';
import { SecondFactors } from '../../../adapters/totp/index.ts';
import type { EnrolmentStore, StoredEnrolment } from '../../../src/core/people/second-factors.ts';

/** Alice has scanned her link. `codeAt` is what her app shows in that period of 30 seconds. */
async function scanned() {
  const stored: StoredEnrolment[] = [];
  const enrolments = { all: async () => stored, write: async (one: StoredEnrolment) => stored.push(one) };
  const key = randomBytes(32);
  const factors = new SecondFactors({ enrolments: enrolments as unknown as EnrolmentStore, key: () => key });
  const offer = await factors.offer('alice');
  const app = URI.parse(offer.link);
  return { factors, offer, app, codeAt: (period: number) => app.generate({ timestamp: period * 30_000 }) };
}

test('the app shows Bascule and the person, and a phone whose clock is off is not enrolled', async () => {
  const { factors, offer, app, codeAt } = await scanned();
  expect(app).toMatchObject({ issuer: 'Bascule', label: 'alice' });
  expect(await factors.enrol(offer, codeAt(104), 100 * 30_000, 'root')).toBe(120);
  expect(await factors.list()).toEqual([]);
});

test('a code counts one period early or late, also with a blank, unless it served to enrol', async () => {
  const { factors, offer, codeAt } = await scanned();
  expect(await factors.enrol(offer, codeAt(100), 100 * 30_000, 'root')).toBe('kept');
  expect(await factors.check('alice', codeAt(100), 100 * 30_000)).toBeUndefined();
  const check = (period: number) => factors.check('alice', codeAt(period).replace(/^.../, '$& '), 200 * 30_000);
  expect(await Promise.all([198, 199, 200, 201, 202].map(check))).toEqual([undefined, 199, 200, 201, undefined]);
});
