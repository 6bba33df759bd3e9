import type { z } from 'zod';
import type { BackupJob, RunningBackup } from '../../src/core/cluster.ts';
import { isVzdumpJob } from '../../src/core/pve/answers/backup-jobs.ts';
import { type Keep, keepFrom } from '../../src/core/pve/retention.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import type { BackupDefaults, BackupJobs, Tasks } from './schema.ts';

function keepOf(rule: Parameters<typeof keepFrom>[0]): { readonly keep?: Keep } {
  const keep = keepFrom(rule);
  return keep === undefined ? {} : { keep };
}

/** A job without `enabled` is enabled; one without a schedule has an old `starttime` and runs daily. */
export function backupJobsFrom(rows: z.output<typeof BackupJobs>): readonly BackupJob[] {
  return rows
    .filter(isVzdumpJob)
    .map((row) => ({
      id: row.id,
      enabled: row.enabled,
      schedule: row.schedule ?? 'daily',
      all: row.all,
      vmids: row.vmid,
      exclude: row.exclude,
      ...(row.storage ? { storage: row.storage } : {}),
      ...(row.compress ? { compress: row.compress } : {}),
      ...(row.pool ? { pool: row.pool } : {}),
      ...(row.node ? { node: row.node } : {}),
      ...(row.comment ? { comment: row.comment } : {}),
      ...(row['next-run'] ? { nextRun: row['next-run'] } : {}),
      ...(!row.remove ? { neverPrunes: true as const } : {}),
      ...keepOf(row['prune-backups']),
    }))
    .sort((a, b) => naturalOrder(a.id, b.id));
}

/** The task id of a backup of several guests names none of them. */
export function runningBackupsFrom(rows: z.output<typeof Tasks>, tokenId: string): readonly RunningBackup[] {
  return rows.flatMap((row) => {
    const upid = readUpid(row.upid);
    if (upid?.type !== 'vzdump') return [];
    const vmid = Number(upid.id) || undefined;
    return { upid: row.upid!, ours: upid.who === tokenId, ...(vmid === undefined ? {} : { vmid }) };
  });
}

/** All that is to be kept, added up: vzdump refuses one more when it may not delete any (PVE 9.2, source). */
export function limitFrom({ 'prune-backups': rule }: z.output<typeof BackupDefaults>): number | undefined {
  const keeps = [...(rule ?? '').matchAll(/keep-(\w+)=(\d+)/g)].map(
    ([, kind, count]) => [kind, Number(count)] as const,
  );
  if (keeps.some(([kind, count]) => kind === 'all' && count > 0)) return undefined;
  return keeps.reduce((sum, [, count]) => sum + count, 0) || undefined;
}
