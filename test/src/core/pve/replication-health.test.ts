import { expect, test } from 'vitest';
import { findReplicationCause } from '../../../../src/core/pve/replication-cause.ts';
import {
  isRealSyncTime,
  type ReplicationRow,
  replicationHealth,
  replicationQueueOf,
} from '../../../../src/core/pve/replication-health.ts';
import { replicationJobFrom, replicationStateFrom } from '../../../../src/core/pve/replication-jobs.ts';
import { readPolledReplicationJobs } from '../../../../src/monitoring/detectors/replication/job.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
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

/** Friday 15 January 2027, 08:00 UTC. */
const NOW = 1_800_000_000;
const paris = (time: string) => Date.parse(`2027-01-${time}+01:00`) / 1000;
/** Proxmox then counts the next run from 1970. */
const requested = (schedule: string, lastSync: number, nextSync: number) => ({
  schedule,
  ...copiedAt(lastSync),
  lastTry: 0,
  nextSync,
});
const nightly = { schedule: '22:30', ...copiedAt(paris('14T22:30')), lastTry: paris('14T22:30') };
const officeHours = requested('mon..fri 8..18:00', paris('15T18:00'), 7 * 3600);

const runningInUtc = {
  ...nightly,
  running: true,
  lastTry: paris('15T22:30'),
  nextSync: paris('16T22:30'),
  now: paris('15T22:31'),
  zone: 'UTC',
};

// biome-ignore format: this is a table
test.each<[string, string, Partial<ReplicationRow> & { now?: number; zone?: string }]>([
  ['disabled and being removed', 'being-removed', { removing: true, disabled: true }],
  ['disabled after a failure', 'disabled', { disabled: true, failCount: 1 }],
  ['trying again', 'failing', { running: true, failCount: 1 }],
  ['unsuccessful once', 'failing', { failCount: 1 }],
  ['new', 'never-synced', { ...copiedAt(0) }],
  ['making its first copy', 'never-synced', { ...copiedAt(0), running: true }],
  ['five minutes late', 'ok', { now: NOW + 300 }],
  ['over five minutes late', 'overdue', { now: NOW + 301 }],
  ['two rounds and five minutes late', 'ok', { now: NOW + 320, duration: 10 }],
  ['over two rounds and five minutes late', 'overdue', { now: NOW + 321, duration: 10 }],
  ['over twenty minutes late after a run of a day', 'overdue', { now: NOW + 1201, duration: 86_400 }],
  ['running for five minutes', 'running', { running: true, lastTry: NOW, now: NOW + 300 }],
  ['running for longer', 'overdue', { running: true, lastTry: NOW, now: NOW + 301 }],
  ['just starting with an old copy', 'overdue', { running: true, lastTry: NOW, ...copiedAt(NOW - 3600) }],
  ['requested with a recent copy', 'ok', requested('*/15', NOW - 900, 900)],
  ['requested with an old copy', 'overdue', requested('*/15', NOW - 3600, 900)],
  ['nightly, before its next night', 'ok', { ...nightly, nextSync: paris('15T22:30'), now: paris('15T22:00') }],
  ['nightly, and was cut short', 'overdue', { ...nightly, lastTry: paris('15T22:30'), nextSync: paris('16T22:30'), now: paris('15T23:00') }],
  ['nightly, and running in another zone than the config names', 'running', runningInUtc],
  ['for weekdays, and requested on Sunday', 'ok', { ...officeHours, now: paris('17T20:00') }],
  ['for weekdays, and still only requested on Monday', 'overdue', { ...officeHours, now: paris('18T08:06') }],
])('a replication job that is %s counts as %s', (_, health, { now = NOW, zone = 'Europe/Paris', ...change }) => {
  const job = { id: '103-0', guest: 103, target: 'ovh3', schedule: '*/15', removing: false, disabled: false };
  const row = { ...job, running: false, failCount: 0, ...copiedAt(NOW - 900), lastTry: NOW - 900, nextSync: NOW, ...change };
  expect(replicationHealth({ ...row, queue: replicationQueueOf([row]) }, now, zone)).toBe(health);
});
