import { DateTime } from 'luxon';
import { expect, test } from 'vitest';
import { MINUTE, openSite, passes, runsEnd, turnClocks, vm, vmidsOf } from '../../handlers/backup/restore-test/site.ts';
import { OPS } from '../../support/fakes/bot-world.ts';

test('a running test is stopped at 07:00, its copy is removed, and its guest is named without a failure', async () => {
  const world = await openSite([vm(100, 'erp')], { config: { automations: { 'backup-tests': {} } } });
  const { bot, clock, simulator, slack } = world;
  const now = DateTime.fromMillis(clock.now(), { zone: 'Europe/Paris' });
  const begin = now.plus({ days: 1 }).set({ hour: 6, minute: 50, second: 0 });
  simulator.onTask({ type: 'qmrestore' }, { hang: true, stage: 'unpacking' });
  await passes(world, begin.toMillis() - clock.now());
  await bot.schedules.run('off', 'backup-tests');
  await slack.waitFor(async () => (await world.store.steps((await world.request()).id))[0]?.upid, 'the restore');
  const { id } = await world.request();

  clock.passes(9 * MINUTE);
  await bot.runner.wake();
  expect(await world.store.stopAsked(id)).toBeFalsy();
  clock.passes(MINUTE + 1000);
  await bot.runner.wake();
  await runsEnd(world);
  turnClocks(world, MINUTE);

  expect(await world.request()).toMatchObject({ state: 'failed', left: [] });
  expect(vmidsOf(world)).toEqual([100]);
  expect(simulator.world.volumes.filter(({ vmid }) => vmid === 101)).toEqual([]);
  const [record] = (await bot.incidents.backupTests('off')).records;
  expect(record?.failure).toBeUndefined();
  expect(record?.unfinished).toMatchObject({ cutOff: 'first', why: expect.stringContaining('07:00') });
  expect(
    slack
      .messages(OPS)
      .map((post) => slack.visibleText(post))
      .join(),
  ).not.toMatch(/test the backup|FAILED/i);
});
