import { describe, expect, test } from 'vitest';
import type { BackupJob, ServerPruneJob } from '../../../src/core/backups/backups.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { answerOf, goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backupJob, fourNodes, prunable } from '../../support/commands/fake-cluster-reader.ts';

function cluster(daysOf110: readonly number[] = []) {
  const world = fourNodes();
  world.permissions['/']!.push('Sys.Modify');
  world.backups = daysOf110.map((ago) => prunable(110, ago * 24));
  return world;
}

const said = ({ risks, observations }: Plan) =>
  [...risks.map(({ says }) => says), ...observations.map(({ value }) => value)].join('\n');
const actionsOf = ({ guests = [] }: Plan) => guests.flatMap(({ actions }) => actions.map(({ action }) => action));

describe('backup add', () => {
  test('takes the guests without a job', async () => {
    const plan = await planOf('backup add', { storage: 'backups' }, cluster());
    expect(plan.intent).toMatchObject({ guests: ['110 metabase', '200 win'], keep: '7 daily, 4 weekly' });
    const { text, file } = goldenPlan('backup add', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('counts as a change of retention where it would delete backups that exist', async () => {
    const plan = await planOf('backup add', { storage: 'backups', keep: 'last 1' }, cluster([300, 200]));
    expect(said(plan)).toContain('Backup job backup (keeps the last 1) will delete 2 backups of CT 110');
    expect(actionsOf(plan)).toContain('backup.retention');
  });

  test.each([
    [{ job: 'Nightly' }, 'There is a backup job Nightly already'],
    [{ schedule: '2020-1-1 03:00' }, 'names a year'],
    [{ storage: 'local-zfs' }, 'takes no backups'],
  ])('refuses %o', async (options, why) => {
    expect((await refusalOf('backup add', options, cluster())).why).toContain(why);
  });
});

describe('backup schedule', () => {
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
  ])('reads %s as %s, which deletes nothing', async (typed, schedule) => {
    const plan = await twice(typed);
    expect(plan.intent['schedule']).toBe(schedule);
    expect(actionsOf(plan)).toEqual(['backup.schedule']);
  });

  test('a job that runs more often pushes out its old backups, and says so', async () => {
    const plan = await twice('every 2 hours');
    expect(said(plan)).toMatch(/will delete \d backups of CT 110/);
    expect(actionsOf(plan)).toContain('backup.retention');
  });

  test('keeps the old schedule as its undo', async () => {
    const { text, file } = goldenPlan('backup schedule', await twice('sat 03:00'));
    await expect(text).toMatchFileSnapshot(file);
  });

  test('refuses the same time, and a job with hidden guests', async () => {
    const ask = (schedule: string, around = {}) =>
      refusalOf('backup schedule', { job: 'nightly', schedule }, cluster(), around);
    expect((await ask('2:30')).why).toContain('The job already runs');
    expect((await ask('4:00', { sees: (vmid: number) => vmid === 103 })).why).toContain('guests that you may not see');
  });
});

describe('backup remove', () => {
  const weekly = backupJob('weekly', [103, 110], { comment: 'bascule:r-1' });
  const withJobs = (...others: readonly BackupJob[]) => ({ ...cluster(), backupJobs: [weekly, ...others] });

  test('names the guests that no other job takes', async () => {
    const plan = await planOf('backup remove', { job: 'weekly' }, withJobs(backupJob('nightly', [103])));
    expect(plan.risks).toEqual([{ code: 'backups-end', vmid: 110, says: 'No backup job is left for 110 metabase.' }]);
    const { text, file } = goldenPlan('backup remove', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test.each([{ enabled: false }, { node: 'ovh4' }, { storage: 'gone' }])('counts no job with %o', async (flaw) => {
    const plan = await planOf('backup remove', { job: 'weekly' }, withJobs(backupJob('nightly', [103, 110], flaw)));
    expect(said(plan)).toContain('No backup job is left for 103 robotoff and 110 metabase.');
  });

  test('refuses a job that people made, the number of a guest, and a job with hidden guests', async () => {
    const world = withJobs(backupJob('nightly', [103], { comment: 'not by-bascule:r-1' }));
    const ask = (job: string, around = {}) => refusalOf('backup remove', { job }, world, around);
    expect((await ask('nightly')).next).toBe('remove it in Proxmox, under Datacenter → Backup');
    expect((await ask('103')).next).toContain('backup delete vmid:103');
    expect((await ask('weekly', { sees: (vmid: number) => vmid === 103 })).why).toContain('that you may not see');
  });
});

describe('a Backup Server that prunes by itself', () => {
  const trim: ServerPruneJob = {
    id: 'trim',
    enabled: true,
    schedule: 'daily',
    keep: { last: 2 },
    namespace: 'prod',
    depth: 0,
    reachesStorage: true,
  };
  const onServer = (serverPruneJobs: readonly ServerPruneJob[] | 'unread') => ({
    ...cluster([300, 200]),
    backupJobs: [backupJob('nightly', [103], { keep: 'all' })],
    serverPruneJobs,
  });

  test('must let the cluster prune, which a plan says when it gives a job a rule', async () => {
    const wanted = { job: 'nightly', keep: '7 daily' };
    expect(said(await planOf('backup retention', wanted, onServer([])))).toContain('needs Datastore.Prune');
    const onFiles = { ...onServer([]), serverPruneJobs: undefined };
    expect(said(await planOf('backup retention', wanted, onFiles))).not.toContain('Datastore.Prune');
  });

  test('is shown with the backup jobs, disabled ones included', async () => {
    const card = await answerOf('backup jobs', {}, onServer([trim, { ...trim, id: 'old', enabled: false, depth: 2 }]));
    expect(card.lines?.join()).toContain('prunes on backups by itself: its job trim keeps the last 2 (daily).');
    expect(card.details).toEqual([
      'Prune job trim, prunes backups: namespace prod only, keeps the last 2, daily',
      'Prune job old, disabled: namespace prod and 2 levels below, keeps the last 2, daily',
    ]);
  });

  test('deletes the old backups of a guest that joins a job which keeps all', async () => {
    const plan = await planOf('backup cover', { vmid: '110' }, onServer([trim]));
    expect(said(plan)).toContain(
      "with the Backup Server's job trim (keeps the last 2) will delete 2 backups of CT 110",
    );
    const harmless = await planOf('backup cover', { vmid: '110' }, onServer([{ ...trim, reachesStorage: false }]));
    expect(said(harmless)).toContain('prunes nothing on backups');
    expect(actionsOf(harmless)).not.toContain('backup.retention');
  });

  test('is unknown where it cannot be asked', async () => {
    const plan = await planOf('backup retention', { job: 'nightly', keep: '30 daily' }, onServer('unread'));
    expect(said(plan)).toContain('What a Backup Server prunes on backups is unknown');
  });
});
