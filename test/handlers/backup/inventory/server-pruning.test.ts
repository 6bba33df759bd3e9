import { describe, expect, test } from 'vitest';
import type { ServerPruneJob } from '../../../../src/core/backups/backups.ts';
import { answerOf, goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { actionsOf, cluster, said } from '../job-plans.ts';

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

  test('a plan with keep: says that the storage’s user needs Datastore.Prune on a Backup Server', async () => {
    const wanted = { job: 'nightly', keep: '7 daily' };
    expect(said(await planOf('backup retention', wanted, onServer([])))).toContain('needs Datastore.Prune');
    const onFiles = { ...onServer([]), serverPruneJobs: undefined };
    expect(said(await planOf('backup retention', wanted, onFiles))).not.toContain('Datastore.Prune');
  });

  test('with another rule, backup retention is not green, and gives the scope and root’s line', async () => {
    const cardsFor = async (job: ServerPruneJob) =>
      JSON.parse(
        goldenPlan(
          'backup retention',
          await planOf('backup retention', { job: 'nightly', keep: '720h/60d' }, onServer([job])),
        ).text,
      );
    const { preview, result } = await cardsFor(trim);
    expect(JSON.stringify(preview.dangers)).toContain('applies to namespace prod only, including');
    expect(result).toMatchObject({
      tone: 'warning',
      code: ['proxmox-backup-manager prune-job update trim --delete keep-last --keep-hourly 720 --keep-daily 60'],
    });
    for (const other of [{ keep: { hourly: 720, daily: 60 } }, { enabled: false }, { reachesStorage: false }])
      expect((await cardsFor({ ...trim, ...other })).result.tone).toBe('good');
    const { next } = await refusalOf('backup retention', { job: 'nightly', keep: 'all' }, onServer([trim]));
    expect(next).toContain('prune-job update trim --disable true');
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
