import { expect, test, vi } from 'vitest';
import { alertSnooze, nextMorning } from '../../../handlers/alert/snooze.ts';

test('a snooze until morning ends at 08:00, also when the clocks change that night', () => {
  const at = (iso: string) => new Date(nextMorning(Date.parse(iso), 'Europe/Paris')).toISOString();
  expect(at('2026-11-20T22:00:00Z')).toBe('2026-11-21T07:00:00.000Z');
  expect(at('2026-11-21T06:59:00Z')).toBe('2026-11-21T07:00:00.000Z');
  expect(at('2026-11-21T07:00:00Z')).toBe('2026-11-22T07:00:00.000Z');
  expect(at('2026-03-28T22:00:00Z')).toBe('2026-03-29T06:00:00.000Z');
  expect(at('2026-10-24T22:00:00Z')).toBe('2026-10-25T07:00:00.000Z');
});

const WEDNESDAY = { clock: { now: () => Date.parse('2027-01-13T16:22:17Z') }, zone: 'Europe/Paris' };

test('a snooze ends exactly at until:, and by default after an hour', async () => {
  const snooze = vi.fn(async () => []);
  const options = { id: 'k3f9w', for: undefined, until: '22:00', reason: undefined };
  await alertSnooze.actOnAlerts(options, { ...WEDNESDAY, writer: { snooze } } as never);
  expect(snooze).toHaveBeenCalledWith(Date.parse('2027-01-13T21:00Z'), '');
  await alertSnooze.actOnAlerts({ ...options, until: undefined }, { ...WEDNESDAY, writer: { snooze } } as never);
  expect(snooze).toHaveBeenLastCalledWith(Date.parse('2027-01-13T17:22:17Z'), '');
});
