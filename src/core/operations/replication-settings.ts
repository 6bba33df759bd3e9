import { asLiteralText } from '../plans/placeholders.ts';
import type { ApiCall, PlannedStep } from '../plans/plan.ts';
import { apiPath } from '../pve/api-path.ts';
import { splitJobComment } from '../pve/replication-jobs.ts';
import { probeAnswer } from './lookups.ts';
import type { Operation } from './operation.ts';
import { ADD_REPLICATION, fetchReplicationJob, replicationChange } from './replication.ts';

/** What is left out stays as it is. The rate is in MB/s, and 0 lifts the limit. */
export type ReplicationSettings = { readonly schedule?: string; readonly rate?: number; readonly comment?: string };

declare module '../plans/probe.ts' {
  interface Probes {
    'replication-settings': ReplicationSettings & { readonly id: string };
  }
}

export const hasReplicationSettings = (
  job: ReplicationSettings,
  { schedule, rate, comment }: ReplicationSettings,
): boolean =>
  (comment === undefined || comment === splitJobComment(job.comment).text) &&
  (schedule === undefined || schedule === job.schedule) &&
  (rate === undefined || rate === (job.rate ?? 0));

/** The values are absolute, so a repeat changes nothing. A new comment keeps the job's `mark`. */
export function changeReplicationStep(
  id: string,
  { schedule, rate, comment }: ReplicationSettings,
  mark = '',
): PlannedStep<ApiCall> {
  const marked = comment === undefined ? undefined : asLiteralText(`${comment} ${mark}`.trim());
  const lifted = [rate === 0 && 'rate', marked === '' && 'comment'].filter(Boolean).join();
  const params = {
    ...(schedule && { schedule }),
    ...(rate && { rate }),
    ...(marked && { comment: marked }),
    ...(lifted && { delete: lifted }),
  };
  return {
    name: 'change',
    says: `Changing replication job ${id}`,
    call: { method: 'PUT', path: apiPath('cluster', 'replication', id), params },
    probe: {
      kind: 'replication-settings',
      id,
      ...(schedule && { schedule }),
      ...(rate !== undefined && { rate }),
      ...(comment !== undefined && { comment: asLiteralText(comment) }),
    },
    repeat: 'refused',
  };
}

export const CHANGE_REPLICATION = {
  steps: { changeReplicationStep },
  undo: { none: 'it is the only step for its guest' },
  privileges: ADD_REPLICATION.privileges,
  byHand: ADD_REPLICATION.byHand,
  changes: ({ id }) => [replicationChange({ job: id, how: 'change' })],
  guard: null,
  proof: 'state',
  async probe(cluster, wanted) {
    const job = await fetchReplicationJob(cluster, wanted.id);
    if (!job) return probeAnswer('unknown', `there is no replication job ${wanted.id}`);
    const evidence = `replication job ${job.id} has the schedule ${job.schedule} and the rate ${job.rate ?? 'none'}`;
    return probeAnswer(hasReplicationSettings(job, wanted) ? 'already' : 'absent', evidence);
  },
} satisfies Operation<'replication-settings'>;
