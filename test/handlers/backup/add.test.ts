import { expect, test } from 'vitest';
import type { Failed } from '../../../src/core/failure.ts';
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

test('backup add takes 500 guests, and says so when there are more', async () => {
  const lacking = (count: number) => {
    const guests = Array.from({ length: count }, (_, index) => ({
      vmid: 1000 + index,
      name: `g${index}`,
      node: 'ovh1',
    }));
    return { ...cluster(), guests };
  };
  expect((await planOf('backup add', { storage: 'backups' }, lacking(500))).intent['guests']).toHaveLength(500);
  expect((await refusalOf('backup add', { storage: 'backups' }, lacking(501))).why).toMatch(/501 guests.*at most 500/);
});

test.each(['metabase', 'Metabase'])(
  'backup add %s asks whether that guest is meant, and its line is for it alone',
  async (job) => {
    const { why, next } = await refusalOf('backup add', { job, storage: 'backups' }, cluster());
    expect(why).toContain('Do you mean CT 110 metabase?');
    expect(next).toContain(`{root}backup add storage:backups job:${job} vmid:110. `);
    expect(next).toContain('{root}backup cover vmid:110');
    const plan = await planOf('backup add', { job, storage: 'backups', vmid: '110' }, cluster());
    expect(plan.intent).toMatchObject({ guests: ['110 metabase'] });
  },
);

test('the buttons of that question keep what was typed, and one takes all guests without a job', async () => {
  const typed = { job: 'metabase', schedule: 'sat 03:00', storage: 'backups', keep: '4 weekly' };
  const { offers } = (await planOf('backup add', typed, cluster()).catch((error) => error)) as Failed;
  const plans = await Promise.all(offers.map(({ command, options }) => planOf(command, options, cluster())));
  expect(plans.map(({ intent }) => intent)).toMatchObject([
    { job: 'metabase', guests: ['110 metabase'], keep: '4 weekly', schedule: expect.stringContaining('03:00') },
    { job: 'metabase', guests: ['110 metabase', '200 win'], keep: '4 weekly' },
  ]);
});
