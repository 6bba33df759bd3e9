import { expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { actionsOf, cluster, said } from './job-plans.ts';

test('backup add takes the guests without a job, or the given guests and schedule', async () => {
  const plan = await planOf('backup add', { storage: 'backups' }, cluster());
  expect(plan.intent).toMatchObject({ guests: ['110 metabase', '200 win'], keep: '7 daily, 4 weekly' });
  const { text, file } = goldenPlan('backup add', plan);
  await expect(text).toMatchFileSnapshot(file);
  const weekly = { job: 'weekly', schedule: 'sat 03:00', vmid: '103,110', storage: 'backups' };
  expect((await planOf('backup add', weekly, cluster())).steps[0]?.call).toMatchObject({
    params: { id: 'weekly', schedule: 'sat 03:00', vmid: '103,110' },
  });
});

test('backup add counts as a change of retention where it would delete backups that exist', async () => {
  const plan = await planOf('backup add', { storage: 'backups', keep: 'last 1' }, cluster([300, 200]));
  expect(said(plan)).toContain('Backup job backup (keeps the last 1) will delete 2 backups of CT 110');
  expect(actionsOf(plan)).toContain('backup.retention');
});

test.each([
  [{ job: 'Nightly' }, 'There is a backup job Nightly already'],
  [{ schedule: '2020-1-1 03:00' }, 'names a year'],
  [{ storage: 'local-zfs' }, 'takes no backups'],
])('backup add refuses %o', async (options, why) => {
  expect((await refusalOf('backup add', options, cluster())).why).toContain(why);
});
