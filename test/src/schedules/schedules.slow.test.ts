import { expect, onTestFinished, test, vi } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { backupTests } from '../../../handlers/schedules/backup-tests.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { HOUR, openWithSchedule, passes } from './morning-schedule.ts';

/** Schedules when clocks jump, guests are held and plans do not stand still. */

test('a schedule that was put off for years by a clock that jumped is due again as usual', async () => {
  const { world, runs } = await openWithSchedule();
  const name = 'automation/off/morning/7 * * * */Europe/Paris';
  const due = await world.slack.waitFor(() => world.store.scheduleDueAt(name), 'the schedule to have its row');
  expect(await world.store.advanceSchedule(name, due!, due! + 10 * 365 * 24 * HOUR)).toBe(true);
  // A running bot may believe for a while what it has read before.
  await world.restart();
  await world.slack.waitFor(
    async () => (await world.store.scheduleDueAt(name))! < world.clock.now() + 2 * HOUR,
    'an hour at most',
  );
  expect(runs).toEqual([]);
  world.clock.passes(HOUR);
  await world.slack.waitFor(() => runs.length === 1, 'its next run');
});

test('what a schedule asked for while its guest was held too long ends quietly, and is asked for anew when due', async () => {
  const { world, morning } = await openWithSchedule();
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest('stop CT 120');
  world.tasks.hold();
  await world.alice.clicks('Approve');
  await world.becomes('running', 'ct stop');
  let mine: RequestRecord | undefined;
  morning.does = async ({ requestCommand }) => {
    mine = (await requestCommand('ct stop', { vmid: '120' })).request;
  };
  await world.bot.schedules.run('off', 'morning');
  await world.slack.waitFor(
    async () => (await world.store.request(mine!.id))?.note.includes('waits for run'),
    'it waits',
  );
  // Within these minutes the schedule may be due by itself.
  morning.does = async () => undefined;
  world.clock.passes(6 * 60_000);
  const over = await world.slack.waitFor(async () => {
    const found = await world.store.request(mine!.id);
    return found?.state === 'approved' ? undefined : found;
  }, 'it is over');
  expect(over).toMatchObject({ state: 'expired', note: expect.stringContaining('asks again when it is due') });
  world.tasks.release();
  await world.slack.waitFor(
    async () => (await world.store.requests({ states: ['done'] })).length === 1,
    'the other run',
  );
  await world.settled();
  expect(world.oscar.sees().join('\n')).not.toContain('asked by schedule');
});

test('a schedule that a rule asks for a reason offers nobody a button for it, and says what to do about the rule', async () => {
  const rules = `@id("site.reason") forbid (principal, action == Action::"ct.start", resource is Guest)
    when { resource.vmid == 110 } unless { context.reason != "" };`;
  const { world, morning } = await openWithSchedule({}, { rules });
  world.guest(110)!.running = false;
  morning.does = ({ requestCommand }) => requestCommand('ct start', { vmid: '110' });
  await world.bot.schedules.run('off', 'morning');
  const card = await world.oscar.reads(
    'start CT 110',
    'This cannot run now: a policy asks this schedule',
    'principal is Person',
  );
  expect(card).not.toContain(`[${RUN_IT}`);
  await world.oscar.denies();
  await world.becomes('denied', 'ct start');
});

test('a schedule whose plan is another one each time it is looked at does not plan for ever, however slowly', async () => {
  const start = commands.find(({ name }) => name === 'ct start') as ChangeCommand;
  const { plan } = start;
  let planned = 0;
  Object.assign(start, {
    plan: async (...given: Parameters<typeof plan>) => {
      planned += 1;
      world.clock.passes(10_000);
      const made = await plan(...given);
      return { ...made, intent: { ...made.intent, planned } };
    },
  });
  onTestFinished(() => void Object.assign(start, { plan }));
  const { world, morning } = await openWithSchedule({}, { budget: 50 });
  morning.does = ({ requestCommand }) => requestCommand('ct start', { vmid: '115' });
  await world.bot.schedules.run('off', 'morning');
  const over = await world.becomes('failed', 'ct start');
  expect(over.note).toContain('its plan changes each time it is made');
  await world.oscar.reads('FAILED, nothing changed: start CT 115', 'Its plan changes each time it is made', 'Next:');
  await world.settled();
  expect(planned).toBeLessThan(50);
  expect(world.writes()).toEqual([]);
});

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

test('an ordinary schedule does not run for a cluster without a channel', async () => {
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
