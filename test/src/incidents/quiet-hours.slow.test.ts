import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { quietHoursEnd, routeQuietUntil } from '../../../src/incidents/quiet-hours.ts';
import { HOUR, MINUTE, news, openQuiet } from './news-world.ts';

const PARIS = 'Europe/Paris';
const night = { from: '22:00', to: '07:00', breakThrough: false };
const until = (hours: Parameters<typeof quietHoursEnd>[0], iso: string) => {
  const end = quietHoursEnd(hours, PARIS, Date.parse(iso));
  return end === undefined ? undefined : new Date(end).toISOString();
};

describe('quiet hours', () => {
  test('hold over midnight, from the first minute to the last', () => {
    expect(until(night, '2026-11-20T20:59:59Z')).toBeUndefined();
    expect(until(night, '2026-11-20T21:00:00Z')).toBe('2026-11-21T06:00:00.000Z');
    expect(until(night, '2026-11-21T05:59:59Z')).toBe('2026-11-21T06:00:00.000Z');
    expect(until(night, '2026-11-21T06:00:00Z')).toBeUndefined();
  });

  test('days are those they begin on', () => {
    const friday = { ...night, days: [5] };
    expect(until(friday, '2026-11-20T22:00:00Z')).toBeDefined();
    expect(until(friday, '2026-11-21T03:00:00Z')).toBeDefined();
    expect(until(friday, '2026-11-21T22:00:00Z')).toBeUndefined();
  });

  test('spring: the night is an hour shorter, and ends by the clock', () => {
    expect(until(night, '2026-03-28T21:00:00Z')).toBe('2026-03-29T05:00:00.000Z');
    // 02:30 does not exist: what begins or ends then does so as the clocks jump at 01:00Z.
    const early = { from: '02:30', to: '04:00', breakThrough: false };
    expect(until(early, '2026-03-29T00:59:59Z')).toBeUndefined();
    expect(until(early, '2026-03-29T01:00:00Z')).toBe('2026-03-29T02:00:00.000Z');
    expect(until({ ...early, from: '01:00', to: '02:30' }, '2026-03-29T00:30:00Z')).toBe('2026-03-29T01:00:00.000Z');
  });

  test('autumn: the night is an hour longer; a time that comes twice begins with the first and ends with the second', () => {
    expect(until(night, '2026-10-24T20:00:00Z')).toBe('2026-10-25T06:00:00.000Z');
    const early = { from: '01:00', to: '02:30', breakThrough: false };
    expect(until(early, '2026-10-25T00:45:00Z')).toBe('2026-10-25T01:30:00.000Z');
    expect(until(early, '2026-10-25T01:29:59Z')).toBe('2026-10-25T01:30:00.000Z');
    expect(until({ ...early, from: '02:30', to: '05:00' }, '2026-10-25T00:30:00Z')).toBe('2026-10-25T04:00:00.000Z');
  });

  test('whatever the zone and the day, an end is later than now and not two days off', () => {
    const time = fc
      .tuple(fc.integer({ min: 0, max: 23 }), fc.integer({ min: 0, max: 59 }))
      .map(([h, m]) => `${String(h).padStart(2, '0')}:${String(m).padStart(2, '0')}`);
    const zones = [PARIS, 'America/Sao_Paulo', 'Australia/Lord_Howe', 'Asia/Kathmandu', 'America/New_York', 'UTC'];
    const moment = fc.integer({ min: Date.parse('2026-01-01'), max: Date.parse('2027-12-31') });
    const endsSoon = fc.property(time, time, fc.constantFrom(...zones), moment, (from, to, zone, now) => {
      const end = quietHoursEnd({ from, to, breakThrough: false }, zone, now);
      if (end === undefined) return;
      expect(end).toBeGreaterThan(now);
      expect(end - now).toBeLessThanOrEqual(26 * 3_600_000);
    });
    fc.assert(endsSoon, { numRuns: 300 });
  });
});

test('problems that begin in quiet hours, even critical ones, are posted at their end if still open', async () => {
  const { world, take, tick, lost, cards } = await openQuiet();
  await take(lost(), news({}));
  await tick(20 * MINUTE);
  expect(cards()).toEqual([]);
  await take(news({ phase: 'ends', kind: 'backup-recent', severity: 'info', text: 'Backup OK again: 117 wiki' }));
  await tick(2 * HOUR);
  await world.oscar.seesAlert('node-lost', 'ovh2');
  expect(cards().join()).not.toContain('Backup');
});

test('in quiet hours only a critical alert is posted, and only with breakThrough', () => {
  const isHeld = (severity: 'error' | 'critical', breakThrough: boolean) =>
    routeQuietUntil({ quiet: { ...night, breakThrough } }, severity, PARIS, Date.UTC(2026, 10, 21)) !== undefined;
  expect([isHeld('critical', true), isHeld('error', true), isHeld('critical', false)]).toEqual([false, true, true]);
});
