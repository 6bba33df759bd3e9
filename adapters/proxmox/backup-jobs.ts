import type { z } from 'zod';
import { writesNamelessNotes } from '../../src/core/backups/backup-owner.ts';
import { asText } from '../../src/core/basics/json.ts';
import type { BackupJob, RunningBackup } from '../../src/core/cluster/cluster.ts';
import { isVzdumpJob } from '../../src/core/pve/answers/backup-jobs.ts';
import type { BackupDefaultsAnswer, BackupJobsAnswer, TasksAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { retentionFromProxmox } from '../../src/core/pve/retention.ts';
import { isSameTokenSeries } from '../../src/core/pve/token-series.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

/** A job without a schedule has an old `starttime` and runs daily. */
export function backupJobsFrom(rows: z.output<typeof BackupJobsAnswer>): readonly BackupJob[] {
  return rows
    .filter(isVzdumpJob)
    .map((row) => ({
      id: row.id,
      enabled: row.enabled,
      schedule: row.schedule ?? 'daily',
      all: row.all,
      vmids: row.vmid,
      exclude: row.exclude,
      storage: row.storage,
      compress: row.compress,
      pool: row.pool,
      node: row.node,
      comment: row.comment,
      nextRun: row['next-run'] || undefined,
      neverPrunes: row.remove ? undefined : (true as const),
      hasNamelessNotes: writesNamelessNotes(row['notes-template']) || undefined,
      keep: retentionFromProxmox(row['prune-backups']),
      settings: Object.fromEntries(Object.entries(row).flatMap(asSetting)),
    }))
    .sort((a, b) => naturalOrder(a.id, b.id));
}

/** These say when a job runs, for whom, and what it prunes. Proxmox's own “Run now” passes all others to vzdump. */
const NO_SETTING =
  /^(?:id|type|enabled|comment|schedule|starttime|dow|next-run|repeat-missed|node|all|pool|vmid|exclude|prune-backups|quiet)$/;

/** A property string such as `fleecing` comes as an object, and `exclude-path` as a list. */
function asSetting([key, value]: [string, unknown]): [string, string][] {
  const parts = typeof value === 'object' ? Object.entries(value ?? {}).map((pair) => pair.join('=')) : [asText(value)];
  const text = (Array.isArray(value) ? value : parts).join(',');
  return NO_SETTING.test(key) || text === '' ? [] : [[key, text]];
}

/** The task id of a backup of several guests names none of them. */
export function runningBackupsFrom(rows: z.output<typeof TasksAnswer>, tokenId: string): readonly RunningBackup[] {
  const backups: RunningBackup[] = [];
  for (const { upid } of rows) {
    const task = readUpid(upid);
    if (upid === undefined || task?.type !== 'vzdump') continue;
    backups.push({ upid, ours: isSameTokenSeries(task.who, tokenId), vmid: Number(task.id) || undefined });
  }
  return backups;
}

/**
 * The limit is the sum of all that is to be kept: vzdump refuses one more backup when it may not delete any (PVE 9.2,
 * source). The result is undefined when there is no limit, as where the node's vzdump.conf protects every backup.
 */
export function backupLimitFrom({
  'prune-backups': rule = '',
  protected: protectsAll,
}: z.output<typeof BackupDefaultsAnswer>): number | undefined {
  if (protectsAll) return undefined;
  let limit = 0;
  for (const [, kind, digits] of rule.matchAll(/keep-(\w+)=(\d+)/g)) {
    const count = Number(digits);
    if (kind === 'all' && count > 0) return undefined;
    limit += count;
  }
  return limit || undefined;
}
