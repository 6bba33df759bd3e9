import { expect, test } from 'vitest';
import type { BackupJob } from '../../../src/core/backups/backups.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backupJob } from '../../support/commands/fake-cluster-reader.ts';
import { cluster, said } from './job-plans.ts';

const weekly = backupJob('weekly', [103, 110], { comment: 'bascule:r-1' });
const withJobs = (...others: readonly BackupJob[]) => ({ ...cluster(), backupJobs: [weekly, ...others] });

test('backup remove names the guests that no other job takes', async () => {
  const plan = await planOf('backup remove', { job: 'weekly' }, withJobs(backupJob('nightly', [103])));
  expect(plan.risks).toEqual([{ code: 'backups-end', vmid: 110, says: 'No backup job is left for 110 metabase.' }]);
  const { text, file } = goldenPlan('backup remove', plan);
  await expect(text).toMatchFileSnapshot(file);
});

test.each([{ enabled: false }, { node: 'ovh4' }, { storage: 'gone' }])(
  'backup remove counts no job with %o',
  async (flaw) => {
    const plan = await planOf('backup remove', { job: 'weekly' }, withJobs(backupJob('nightly', [103, 110], flaw)));
    expect(said(plan)).toContain('No backup job is left for 103 robotoff and 110 metabase.');
  },
);

test('backup remove refuses a job that people made, the number of a guest, and a job with hidden guests', async () => {
  const world = withJobs(backupJob('nightly', [103], { comment: 'not by-bascule:r-1' }));
  const ask = (job: string, around = {}) => refusalOf('backup remove', { job }, world, around);
  expect((await ask('nightly')).next).toBe('remove it in Proxmox, under Datacenter → Backup');
  expect((await ask('103')).next).toContain('backup delete vmid:103');
  expect((await ask('weekly', { sees: (vmid: number) => vmid === 103 })).why).toContain('that you may not see');
});
