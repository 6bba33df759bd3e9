import { expect, test } from 'vitest';
import { findReplicationCause } from '../../../../src/core/pve/replication-cause.ts';
import { isRealSyncTime, replicationHealth, replicationQueueOf } from '../../../../src/core/pve/replication-health.ts';
import { replicationJobFrom, replicationStateFrom } from '../../../../src/core/pve/replication-jobs.ts';
import { readPolledReplicationJobs } from '../../../../src/monitoring/detectors/replication/job.ts';
import { answers, recordings } from '../../monitoring/detector-driver.ts';

test.each(recordings('replication').filter(({ expected }) => expected.jobs))(
  'recorded $name: each job is in the state it was in',
  ({ expected, text }) => {
    const rows = answers(text)
      .filter(({ endpoint }) => /^\/nodes\/\w+\/replication$/.test(endpoint))
      .flatMap(({ data }) => readPolledReplicationJobs(data));
    const logs = answers(text).filter(({ endpoint }) => endpoint.includes('/log'));
    for (const { id, state, nextTry, rootCause } of expected.jobs) {
      const log = logs.find(({ endpoint }) => endpoint.includes(`/${id}/`))?.data ?? [];
      const row = rows.find((one) => one.id === id)!;
      const job = { ...replicationJobFrom(row), ...replicationStateFrom(row) };
      const hasFailed = row.fail_count > 0;
      expect({
        state: replicationHealth({ ...job, queue: replicationQueueOf([job]) }, expected.now, 'Europe/Paris'),
        nextTry: hasFailed && isRealSyncTime(row.next_sync) ? row.next_sync : undefined,
        rootCause: hasFailed
          ? findReplicationCause(
              log.map(({ t }: { t: string }) => t),
              row,
            )?.says
          : undefined,
      }).toEqual({ state, nextTry, rootCause });
    }
  },
);
