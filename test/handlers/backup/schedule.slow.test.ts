import { expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backupJob } from '../../support/commands/fake-cluster-reader.ts';
import { actionsOf, cluster, said } from './job-plans.ts';

const twice = (schedule: string) => {
  const world = cluster([1, 2, 3, 4, 5, 6, 7]);
  world.backupJobs = [backupJob('nightly', [110], { keep: { last: 7 } })];
  return planOf('backup schedule', { job: 'nightly', schedule }, world);
};

test.each([
  ['4am', '4:00'],
  ['daily 04:00', '04:00'],
  ['on sundays at 3am', 'sunday 3:00'],
  ['weekends at 1:30', 'sat,sun 1:30'],
  ['nightly', 'daily'],
])('backup schedule reads %s as %s, which deletes nothing', async (typed, schedule) => {
  const plan = await twice(typed);
  expect(plan.intent['schedule']).toBe(schedule);
  expect(actionsOf(plan)).toEqual(['backup.schedule']);
});

test('backup schedule warns that a job which runs more often prunes its old backups sooner', async () => {
  const plan = await twice('every 2 hours');
  expect(said(plan)).toMatch(/will delete \d backups of CT 110/);
  expect(actionsOf(plan)).toContain('backup.retention');
});

test('backup schedule keeps the old schedule as its undo', async () => {
  const { text, file } = goldenPlan('backup schedule', await twice('sat 03:00'));
  await expect(text).toMatchFileSnapshot(file);
});

test('backup schedule refuses the same time, and a job with hidden guests', async () => {
  const ask = (schedule: string, around = {}) =>
    refusalOf('backup schedule', { job: 'nightly', schedule }, cluster(), around);
  expect((await ask('2:30')).why).toContain('The job already runs');
  expect((await ask('4:00', { sees: (vmid: number) => vmid === 103 })).why).toContain('guests that you may not see');
});
