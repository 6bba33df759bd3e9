import { expect, test } from 'vitest';
import { readTypedSchedule } from '../../../handlers/options/read-schedule.ts';

test.each([
  ['every 20 min', '*/20'],
  ['every 60 minutes', 'hourly'],
  ['every 6 hours', '0/6:00'],
])('%s is the schedule %s', (text, value) => expect(readTypedSchedule(text)).toEqual({ value }));

test.each(['every 45 min', '45m', 'every 5 hours'])('%s is refused: it would leave one short gap', (text) => {
  expect(readTypedSchedule(text)).toEqual({ problem: expect.stringContaining('evenly') });
});
