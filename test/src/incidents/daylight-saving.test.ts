import { DateTime } from 'luxon';
import { expect, test } from 'vitest';
import { nextTimeOfDay } from '../../../src/incidents/daylight-saving.ts';

const PARIS = 'Europe/Paris';
const at = (iso: string) => Date.parse(iso);

test('the digest comes once a day by the clock, also when the clocks change', () => {
  let now = at('2026-03-27T12:00:00Z');
  const days: string[] = [];
  for (let n = 0; n < 4; n += 1) {
    now = nextTimeOfDay('08:00', PARIS, now);
    days.push(DateTime.fromMillis(now, { zone: PARIS }).toFormat('dd HH:mm'));
  }
  expect(days).toEqual(['28 08:00', '29 08:00', '30 08:00', '31 08:00']);
  expect(new Date(nextTimeOfDay('02:30', PARIS, at('2026-10-24T12:00:00Z'))).toISOString()).toBe(
    '2026-10-25T00:30:00.000Z',
  );
});
