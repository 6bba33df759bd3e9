import { expect, test } from 'vitest';
import { nextMorning } from '../../../handlers/alert/snooze.ts';

test('morning is eight by the clock, whatever the clocks do that night', () => {
  const at = (iso: string) => new Date(nextMorning(Date.parse(iso), 'Europe/Paris')).toISOString();
  expect(at('2026-11-20T22:00:00Z')).toBe('2026-11-21T07:00:00.000Z');
  expect(at('2026-11-21T06:59:00Z')).toBe('2026-11-21T07:00:00.000Z');
  expect(at('2026-11-21T07:00:00Z')).toBe('2026-11-22T07:00:00.000Z');
  expect(at('2026-03-28T22:00:00Z')).toBe('2026-03-29T06:00:00.000Z');
  expect(at('2026-10-24T22:00:00Z')).toBe('2026-10-25T07:00:00.000Z');
});
