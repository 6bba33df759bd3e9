import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backup, backupJob, fourNodes, GIB } from '../../support/commands/fake-cluster-reader.ts';
import { scenarioWith, storage, world as withWorld } from '../../support/commands/scenario.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('backup retention', () => {
  /** So many nightly backups of 103, the newest 12 hours old. */
  const nights = (number: number, prune = 7) => {
    const four = fourNodes();
    four.permissions = { '/': [...four.permissions['/']!, 'Sys.Modify'] };
    four.backupJobs = [backupJob('nightly', [103, 117], { keep: { daily: prune } })];
    four.backups = Array.from({ length: number }, (_, night) => ({
      ...backup(103, 12 + 24 * night),
      volid: `backups:backup/vzdump-lxc-103-2026_11_${String(15 - night).padStart(2, '0')}-02_02_11.tar.zst`,
    }));
    return four;
  };

  test('a shorter backup retention lists the backups that it deletes, and spares a protected one', async () => {
    const four = nights(6);
    four.backups[4] = { ...four.backups[4]!, protected: true };
    const plan = await planOf('backup retention', { job: 'nightly', keep: '3 daily' }, four);
    expect(plan.title).toBe('DELETE 3 backups: keep 3 daily in job nightly');
    expect(plan.risks[0]?.says).toContain(
      'With its next run: Tue 10 Nov 2026 (2 GiB), Thu 12 Nov 2026 (2 GiB), Fri 13 Nov 2026 (2 GiB). Over the following runs: Sat 14 Nov 2026 (2 GiB), Sun 15 Nov 2026 (2 GiB).',
    );
    expect(plan.guests?.map(({ vmid }) => vmid)).toEqual([103, 117]);
    const { text, file } = goldenPlan('backup retention', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test.each([
    [1, true],
    [900, false],
  ])('with %d of 1000 GiB free, whether the plan says that older backups must go first', async (free, saysSo) => {
    const { world } = scenarioWith(withWorld(nights(6)), storage('backups', { free: free * GIB, total: 1000 * GIB }));
    const { observations } = await planOf('backup retention', { job: 'nightly', keep: '3 daily' }, world);
    expect(observations.some(({ value }) => /frees no room.*delete older backups first/.test(value))).toBe(saysSo);
  });

  test('finds a job by its comment, unless two have it', async () => {
    const four = nights(1);
    const wanted = { job: 'every night', keep: '720h/60d/30w/12m/2y' };
    four.backupJobs = [backupJob('backup-1', [103], { comment: 'Every night' })];
    expect((await planOf('backup retention', wanted, four)).title).toBe(
      'Keep 720 hourly, 60 daily, 30 weekly, 12 monthly, 2 yearly in job backup-1',
    );
    four.backupJobs = [...four.backupJobs, backupJob('backup-2', [117], { comment: 'Every night' })];
    expect((await refusalOf('backup retention', wanted, four)).why).toContain('Several jobs');
  });

  test('is refused where only damaged backups of a guest would stay', async () => {
    const four = nights(6);
    four.backups = four.backups.map((one, night) => ({
      ...one,
      ...(night < 3 ? { verified: 'failed' as const } : {}),
    }));
    const { next, why } = await refusalOf('backup retention', { job: 'nightly', keep: '3 daily' }, four);
    expect(why).toContain('The last intact backup of CT 103 robotoff would be deleted');
    expect(next).toContain('backup run');
    four.backups[1] = { ...four.backups[1]!, verified: 'ok' };
    expect((await planOf('backup retention', { job: 'nightly', keep: '3 daily' }, four)).title).toContain(
      'DELETE 4 backups',
    );
  });

  test('a longer one deletes nothing, nor is blamed for what would go anyway', async () => {
    const plan = await planOf('backup retention', { job: 'nightly', keep: 'keep-daily=9' }, nights(12));
    expect([plan.title, plan.risks]).toEqual(['Keep 9 daily in job nightly', []]);
  });

  test('leaves alone what vzdump would: renamed files, and those of a VM that had the number', async () => {
    const four = nights(6);
    four.backups[5] = { ...four.backups[5]!, volid: 'backups:backup/vzdump-lxc-103-before-v2.tar.zst' };
    four.backups[4] = { ...four.backups[4]!, volid: 'backups:backup/vzdump-qemu-103-2026_11_11-02_02_11.vma.zst' };
    expect((await planOf('backup retention', { job: 'nightly', keep: 'last 1' }, four)).title).toContain(
      'DELETE 4 backups',
    );
  });

  test('counts what lies on the node of the guest, not what it left on the local storage of another', async () => {
    const four = nights(13, 3);
    four.backupJobs = [backupJob('nightly', [103, 117], { keep: { last: 3 }, storage: 'local' })];
    four.backups = four.backups
      .filter((_, night) => night < 3 || night > 9)
      .map((one, index) => ({ ...one, storage: 'local', node: index < 3 ? 'ovh2' : 'ovh1' }));
    const plan = await planOf('backup retention', { job: 'nightly', keep: 'last 2' }, four);
    expect(plan.risks[0]?.says).toContain('With its next run: Wed 4 Nov 2026 (2 GiB). Over');
  });

  test.each([
    ['all guests', { all: true }],
    ['a pool', { pool: 'web' }],
  ])('names the backups of templates, which a job for %s takes too', async (_of, taken) => {
    const four = nights(0);
    four.guests.push({ vmid: 130, name: 'golden', node: 'ovh1', template: true, pool: 'web' });
    four.backupJobs = [backupJob('nightly', [], { ...taken, keep: { last: 7 } })];
    four.backups = [1, 2].map((night) =>
      backup(130, 12 + 24 * night, { volid: `backups:backup/vzdump-lxc-130-2026_11_1${5 - night}-02_02_11.tar.zst` }),
    );
    const plan = await planOf('backup retention', { job: 'nightly', keep: 'last 1' }, four);
    expect(plan.risks[0]?.says).toContain('will delete 2 backups of CT 130 golden');
  });

  test('is refused where nobody can tell what would go, and over guests that the asker may not see', async () => {
    const four = nights(3);
    const refusal = (around = {}) => refusalOf('backup retention', { job: 'nightly', keep: 'last 1' }, four, around);
    expect((await refusal({ sees: (vmid: number) => vmid === 103 })).why).toContain('you may not see');
    four.broken = { storedBackups: 'timeout' };
    expect((await refusal()).why).toContain('Which backups would be deleted is unknown');
    four.broken = {};
    expect((await refusalOf('backup retention', { job: 'nightly', keep: '7 daily' }, four)).why).toContain(
      'already keeps',
    );
    await expect(refusalOf('backup retention', { job: 'nightly', keep: 'last 0' }, four)).rejects.toThrow(/how many/);
  });

  test('backup retention changes how many backups a job keeps, through a node', async () => {
    const world = await openTestWorld({ ssh: true });
    const { backupJobs } = world.simulator.world.state;
    backupJobs.clear();
    const job = { storage: 'backups', schedule: '02:30', enabled: true, mode: 'snapshot', vmid: '103' };
    backupJobs.set('nightly', { ...job, id: 'nightly', pruneBackups: { 'keep-last': '3' } });
    await world.alice.says('backup retention nightly keep:"9 daily"');
    await world.oscar.clicks('Approve', 'keep 9 daily in job nightly');
    await world.alice.confirms('off');
    await world.becomes('done', 'backup retention');
    await world.alice.reads('Backup job nightly now keeps 9 daily of each guest');
    expect(backupJobs.get('nightly')?.pruneBackups).toEqual({ 'keep-daily': '9' });
    expect(world.writes()).toEqual([]);
  });
});
