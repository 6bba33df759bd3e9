import type { ReplicationJob, ReplicationState } from '../cluster/cluster.ts';
import { RUN_MARKER_PATTERN } from '../plans/placeholders.ts';
import { ReplicationJobRow, type ReplicationStateRow } from './answers/replication.ts';

/** The vmid is the first half of the id as well. */
const vmidOf = (row: { readonly id: string; readonly guest?: number }) =>
  row.guest ?? (Number.parseInt(row.id, 10) || 0);

const KNOWN_KEYS = new Set([...Object.keys(ReplicationJobRow.shape), 'type', 'jobnum', 'digest']);

/** A job without a schedule runs every 15 minutes. */
export function replicationJobFrom(row: ReplicationJobRow): ReplicationJob {
  const unknownOptions = Object.keys(row).filter((key) => !KNOWN_KEYS.has(key));
  return {
    id: row.id,
    guest: vmidOf(row),
    source: row.source,
    target: row.target ?? '',
    schedule: row.schedule ?? '*/15',
    disabled: row.disable,
    comment: (row.comment ?? '').trimEnd(),
    rate: row.rate,
    skipsFreeze: row['skip-freeze-fs'],
    unknownOptions: unknownOptions.length > 0 ? unknownOptions.sort() : undefined,
    removing: Boolean(row.remove_job),
  };
}

export function replicationStateFrom(row: ReplicationStateRow): ReplicationState {
  return {
    id: row.id,
    guest: vmidOf(row),
    source: row.source,
    target: row.target ?? '',
    lastGoodRun: row.last_sync,
    replicaAt: row.last_sync,
    lastTry: row.last_try,
    nextSync: row.next_sync,
    failCount: row.fail_count,
    error: row.error,
    duration: row.duration,
    running: row.pid !== undefined,
  };
}

const NAMES = /(?: [\p{L}\p{N}][\p{L}\p{M}\p{N}.'’…-]*)+/u.source;
const SIGNED_MARKER = new RegExp(` *${RUN_MARKER_PATTERN.source}(?: by${NAMES}(?:, approved by${NAMES})?)?`, 'u');

/** Separates the run's marker and signature from what people wrote before it, or added behind it in Proxmox. */
export function splitJobComment(comment = ''): { readonly text: string; readonly mark: string } {
  const [mark = ''] = SIGNED_MARKER.exec(comment) ?? [];
  return { text: comment.replace(mark, '').trim(), mark: mark.trim() };
}
