import { expect, onTestFinished, test, vi } from 'vitest';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { monitoringGapCard } from '../../../src/incidents/monitoring-gap-notice.ts';
import { DowntimeTracker } from '../../../src/runs/bot-downtime.ts';

function settings() {
  const all = new Map<string, string>();
  return {
    setting: async (name: string) => all.get(name),
    saveSetting: async (n: string, v: string) => void all.set(n, v),
  };
}

test('starts that fail again and again are one gap', async () => {
  const store = settings();
  let now = Date.parse('2026-10-07T10:00:00Z');
  const clock = { ...systemClock, now: () => now };
  const starts = async () => {
    const alive = new DowntimeTracker(store, clock);
    const gap = await alive.gapBeforeStart();
    await alive.writeSignOfLife();
    return { alive, gap };
  };
  await (await starts()).alive.started();
  for (let n = 0; n < 30; n += 1) {
    now += toMs(MINUTE);
    await starts();
  }
  const { alive, gap } = await starts();
  expect(monitoringGapCard(['off'], gap!, 'UTC').lines?.[0]).toMatch(/at about 10:00.*again since 10:30/);
  await alive.started();
  expect((await starts()).gap).toBeUndefined();
});

test('a process that stood still has a gap, and one whose clock was set forward has none', () => {
  let now = Date.parse('2026-10-07T10:00:00Z');
  const steady = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => steady.mockRestore());
  const alive = new DowntimeTracker(settings(), { ...systemClock, now: () => now });
  alive.gapSinceLastTick();
  now += toMs(120 * MINUTE);
  expect(alive.gapSinceLastTick()).toBeUndefined();
  now += toMs(10 * MINUTE);
  steady.mockReturnValue(toMs(10 * MINUTE));
  expect(monitoringGapCard(['off'], alive.gapSinceLastTick()!, 'UTC').lines?.[0]).toMatch(
    /stood still from 12:00.* to 12:10/,
  );
});
