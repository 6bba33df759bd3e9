import type { ReplicationJob, ReplicationState } from '../cluster/cluster.ts';
import type { ReplicationJobRow, ReplicationStateRow } from './answers/replication.ts';

/** The vmid is the first half of the id as well. */
const vmidOf = (row: { readonly id: string; readonly guest?: number }) =>
  row.guest ?? (Number.parseInt(row.id, 10) || 0);

/** A job without a schedule runs every 15 minutes. */
export function replicationJobFrom(row: ReplicationJobRow): ReplicationJob {
  return {
    id: row.id,
    guest: vmidOf(row),
    source: row.source,
    target: row.target ?? '',
    schedule: row.schedule ?? '*/15',
    disabled: row.disable,
    comment: (row.comment ?? '').trimEnd(),
    rate: row.rate,
    removing: Boolean(row.remove_job),
  };
}

export function replicationStateFrom(row: ReplicationStateRow): ReplicationState {
  return {
    id: row.id,
    guest: vmidOf(row),
    source: row.source,
    target: row.target ?? '',
    lastSync: row.last_sync,
    lastTry: row.last_try,
    nextSync: row.next_sync,
    failCount: row.fail_count,
    error: row.error,
    duration: row.duration,
    running: row.pid !== undefined,
  };
}

/** The comment of a job that the bot has made ends with the run's marker and signature. */
export function splitJobComment(comment = ''): { readonly text: string; readonly mark: string } {
  const at = comment.search(/(?<![\w-])bascule:[\w-]+/);
  return at < 0 ? { text: comment.trim(), mark: '' } : { text: comment.slice(0, at).trim(), mark: comment.slice(at) };
}
