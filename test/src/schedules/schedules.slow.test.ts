import { expect, test, vi } from 'vitest';
import { backupTests } from '../../../handlers/schedules/backup-tests.ts';
import { Failed } from '../../../src/core/failure.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { HOUR, openWithSchedule, passes } from './morning-schedule.ts';

test('a schedule runs when it is due, once for all that was missed, and a restart repeats nothing', async () => {
  const { world, runs } = await openWithSchedule();
  await passes(world, 0);
  expect(runs).toEqual([]);
  await passes(world, HOUR);
  expect(runs).toEqual(['off']);
  await world.restart();
  await passes(world, 0);
  expect(runs).toEqual(['off']);
  await world.restart(() => world.clock.passes(49 * HOUR));
  await passes(world, 0);
  expect(runs).toEqual(['off', 'off']);
  await passes(world, HOUR);
  expect(runs).toHaveLength(3);
});

test('two processes with one store run it once', async () => {
  const { world } = await openWithSchedule();
  await passes(world, 0);
  const due = await world.store.scheduleDueAt('automation/off/morning/7 * * * */Europe/Paris');
  const won = await Promise.all(
    [1, 2, 3].map((n) => world.store.advanceSchedule('automation/off/morning/7 * * * */Europe/Paris', due!, due! + n)),
  );
  expect(won.filter(Boolean)).toHaveLength(1);
});

test('under automations, enabled: false turns a scheduled task off, and schedule changes when it runs', async () => {
  const { world, runs } = await openWithSchedule({ config: { automations: { morning: { enabled: false } } } });
  await passes(world, 2 * HOUR);
  expect(runs).toEqual([]);
  await world.close();
  const yearly = await openWithSchedule({ config: { automations: { morning: { schedule: '0 5 1 1 *' } } } });
  await passes(yearly.world, 2 * HOUR);
  expect(yearly.runs).toEqual([]);
});

test('a schedule that nobody knows is refused at the start, with the one that was meant', async () => {
  const refused = await openWithSchedule({ config: { automations: { mornign: {} } } }).then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(refused).toBeInstanceOf(Failed);
  expect((refused as Failed).why).toContain('no schedule mornign, did you mean morning?');
});

test('no scheduled task runs for a cluster without a channel', async () => {
  const { world, runs } = await openWithSchedule({ cluster: { alerts: [] } });
  await passes(world, 2 * HOUR);
  expect(runs).toEqual([]);
  expect(world.logged.join('')).toContain('set alerts:, so that somebody hears when one fails');
});

test.each([
  [{}, 0],
  [{ 'backup-tests': {} }, 1],
])('backup-tests runs only if automations names it: %j', async (automations, times) => {
  const run = vi.fn(async () => undefined);
  const world = await openTestWorld({
    automations: [{ ...backupTests, run }],
    cluster: { alerts: [{ slack: OPS }] },
    config: { automations },
  });
  for (const hours of [0, 24]) await passes(world, hours * HOUR);
  expect(run).toHaveBeenCalledTimes(times);
});
