import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { DowntimeTracker, readAbsence } from '../../../src/runs/bot-downtime.ts';
import { JumpingClock, START } from './scripted.ts';

describe('a bot starts', () => {
  const MINUTE = 60_000;
  const absenceIn = (settings: Map<string, string>) => readAbsence({ setting: async (key) => settings.get(key) });
  function botOn(settings: Map<string, string>, elapsedMs: number) {
    const clock = Object.assign(new JumpingClock(), { elapsedMs });
    const saveSetting = async (key: string, value: string) => void settings.set(key, value);
    return { clock, tracker: new DowntimeTracker({ setting: async (key) => settings.get(key), saveSetting }, clock) };
  }

  test.each([
    ['for the first time', undefined, 600 * MINUTE, undefined, false],
    ['five minutes after a crash', 'crashed', 5 * MINUTE, undefined, false],
    ['later than that', 'crashed', 5 * MINUTE + 1, 'crashed', false],
    ['an hour after it was stopped', 'stopped', 60 * MINUTE, 'stopped', false],
    ['later than that', 'stopped', 60 * MINUTE + 1, 'stopped', true],
  ])('%s', async (_, end, ms, cause, isAbsence) => {
    const settings = new Map<string, string>();
    if (end) {
      const { tracker } = botOn(settings, 0);
      await tracker.gapBeforeStart();
      await tracker.writeSignOfLife();
      if (end === 'stopped') await tracker.signOff();
    }
    const { tracker } = botOn(settings, ms);
    expect(await tracker.gapBeforeStart()).toEqual(cause && { from: START, until: START + ms, cause });
    expect(await absenceIn(settings)).toEqual(isAbsence ? { until: START + ms, ms } : undefined);
  });

  test('and fails, which ends neither the gap nor the absence; a good start ends the gap', async () => {
    const settings = new Map([['alive', String(START)]]);
    const start = async (minutes: number) => {
      const { tracker } = botOn(settings, minutes * MINUTE);
      const [gap, absence] = [await tracker.gapBeforeStart(), await absenceIn(settings)];
      await tracker.writeSignOfLife();
      return { tracker, seen: [absence?.ms, gap?.from, gap?.cause] };
    };
    await start(90);
    const second = await start(91);
    expect(second.seen).toEqual([91 * MINUTE, START, 'stopped']);
    await second.tracker.started();
    expect((await start(92)).seen).toEqual([91 * MINUTE, undefined, undefined]);
  });

  test.each([
    [MINUTE - 1, 0],
    [MINUTE, MINUTE],
    [-MINUTE, -MINUTE],
  ])('and after %i ms, its sign of life is that of %i', async (ms, signedMs) => {
    const settings = new Map<string, string>();
    const { tracker, clock } = botOn(settings, 0);
    await tracker.writeSignOfLife();
    await clock.wait(ms);
    await tracker.writeSignOfLife();
    expect(Number(settings.get('alive'))).toBe(START + signedMs);
  });

  // biome-ignore format: this is a table
  test.each([
    [5 * MINUTE, 6 * MINUTE, false],
    [6 * MINUTE, 5 * MINUTE, false],
    [5 * MINUTE + 1, 5 * MINUTE + 1, true],
  ])('and stands still for %i ms, or %i by the monotonic clock, which is a gap: %s', async (ms, monotonicMs, isGap) => {
    const monotonic = vi.spyOn(performance, 'now').mockReturnValue(MINUTE);
    onTestFinished(() => monotonic.mockRestore());
    const { tracker, clock } = botOn(new Map(), 0);
    expect(tracker.gapSinceLastTick()).toBeUndefined();
    await clock.wait(ms);
    monotonic.mockReturnValue(MINUTE + monotonicMs);
    expect(tracker.gapSinceLastTick()).toEqual(isGap ? { from: START, until: START + ms, cause: 'stalled' } : undefined);
  });

  test('and stops within a minute of its sign of life, so it writes a last one', async () => {
    const settings = new Map<string, string>();
    const { tracker, clock } = botOn(settings, 0);
    await tracker.gapBeforeStart();
    await tracker.writeSignOfLife();
    await clock.wait(1);
    await tracker.signOff();
    expect(Object.fromEntries(settings)).toEqual({ alive: String(START + 1), leading: 'no' });
  });

  test('and its clock is set forward, which is no gap', async () => {
    const { tracker, clock } = botOn(new Map(), 0);
    tracker.gapSinceLastTick();
    await clock.wait(600 * MINUTE);
    expect(tracker.gapSinceLastTick()).toBeUndefined();
  });
});
