import { ReplicationStateRow } from '../../../core/pve/answers/replication.ts';
import { isRealTime, type ReplicationHealth, replicationHealth } from '../../../core/pve/replication.ts';
import { once, rows } from '../read.ts';

/** One row of `/nodes/N/replication` and what it means at a time. Pure. */

/** A job that has not run yet has a duration of 0. */
export type JobRow = ReplicationStateRow & { target: string; duration: number };

export const readJobRows = once((data): readonly JobRow[] => {
  const jobs: JobRow[] = [];
  for (const row of rows(ReplicationStateRow, data)) {
    const { id, target, duration = 0 } = row;
    if (/^\d+-\d+$/.test(id) && target !== undefined) jobs.push({ ...row, target, duration });
  }
  return jobs;
});

export interface JobState {
  readonly state: ReplicationHealth;
  /** Epoch seconds; absent when it is not tried: the target is offline. */
  readonly nextTry?: number;
  readonly rootCause?: string;
}

/** `lines`: the job's log, if read. */
export function stateOf(job: JobRow, now: number, lines: readonly string[] = []): JobState {
  const row = {
    removing: job.remove_job !== undefined,
    disabled: job.disable,
    running: job.pid !== undefined,
    failCount: job.fail_count,
    lastSync: job.last_sync,
    nextSync: job.next_sync,
    duration: job.duration,
  };
  const state = replicationHealth(row, now);
  if (job.fail_count <= 0) return { state };
  const cause = rootCause(lines, job);
  return {
    state,
    ...(isRealTime(job.next_sync) ? { nextTry: job.next_sync } : {}),
    ...(cause ? { rootCause: cause } : {}),
  };
}

type Ends = Pick<JobRow, 'source' | 'target' | 'error'>;

const CAUSES: readonly (readonly [RegExp, (ends: Ends, found: RegExpExecArray) => string])[] = [
  [/cannot receive.*(out of space|no space left)|cannot receive.*quota/i, ({ target }) => `out of space on ${target}`],
  [/cannot create snapshot.*(out of space|no space)/i, ({ source }) => `out of space on ${source ?? 'the source'}`],
  [/out of space|no space left on device|quota exceeded/i, ({ target }) => `out of space on ${target}`],
  [
    /no common base snapshot|does not match incremental source/i,
    ({ target }) => `no common snapshot with ${target}: the job must be created again`,
  ],
  [/host key verification failed/i, ({ target }) => `ssh host key of ${target} not accepted`],
  [/permission denied \(publickey/i, ({ target }) => `ssh to ${target} refused the key`],
  [
    /no route to host|connection (refused|timed out)|network is unreachable/i,
    ({ target }) => `no connection to ${target}`,
  ],
  [/volume '([^']+)' already exists/i, ({ target }, found) => `volume ${found[1]!} already exists on ${target}`],
  [/dataset is busy|target is busy/i, ({ target }) => `dataset busy on ${target}`],
  [/destination '?([^' ]+)'? exists/i, ({ target }, found) => `volume ${found[1]!} already exists on ${target}`],
  [/destination .* has been modified/i, ({ target }) => `dataset on ${target} was changed there`],
  [/encrypted dataset .* may not be sent/i, () => 'its dataset is encrypted: Proxmox cannot replicate that'],
  [
    /storage '([^']+)' is not available on node '([^']+)'/i,
    (_, found) => `storage ${found[1]!} is not available on ${found[2]!}`,
  ],
  [/dataset does not exist|no such (volume|storage)|storage '[^']*' does not exist/i, missingPart],
  [/i\/o error|input\/output error|pool.*suspended/i, () => 'I/O error in the pool'],
  [
    /^command 'zfs [^|]*failed: got timeout/i,
    ({ source }) => `ZFS on ${source ?? 'the source'} did not answer in time`,
  ],
  [/unable to acquire|got timeout|lock request/i, () => 'a lock was not free in time'],
  [/no quorum|cluster not ready/i, () => 'no quorum'],
  // Also what the sending side says when the other end gave up: any other reason comes first.
  [/connection (closed|reset)|broken pipe/i, ({ target }) => `connection to ${target} broke`],
];

function missingPart({ target }: Ends): string {
  return `volume or storage missing (source or ${target})`;
}

/** Whether the other node may simply be away. */
export const isOutOfReach = (cause = ''): boolean => /^(no connection|command over SSH) to /.test(cause);

/** One thing to do by hand; where the cause does not say it, the log of the job may. */
export function nextStep(cause = ''): string {
  const [, full] = /^out of space on (.+)$/.exec(cause) ?? [];
  if (full) return `Next: free space on ${full}, then run it again.`;
  const [, away] = /^no connection to (.+)$/.exec(cause) ?? [];
  if (away) return `Next: check power and network of ${away}.`;
  const [, volume, target] = /^volume (.+) already exists on (.+)$/.exec(cause) ?? [];
  if (volume) return `Next: if nothing uses ${volume} on ${target!}, rename or delete it there, then run it again.`;
  if (/^no common snapshot/.test(cause))
    return 'Next: {root}replication renew deletes the old copy there, and copies everything.';
  return 'Next: read its log in Proxmox, under Replication.';
}

/**
 * Why it fails, in a few words; undefined when neither log nor error says. Most errors only repeat a long command, or
 * name the snapshot of that one try.
 */
export function rootCause(lines: readonly string[], ends: Ends): string | undefined {
  const last = lines.slice(lastStart(lines)).map((line) => line.replace(/^\S+ \S+ \d+-\d+: /, ''));
  const told = [...last.filter((line) => !/^(end replication job|command '|\(remote)/.test(line)), ends.error ?? ''];
  for (const [pattern, words] of CAUSES) {
    const found = told.map((line) => pattern.exec(line)).find((one) => one !== null);
    if (found) return words(ends, found);
  }
  // 255 comes from ssh itself, and also from a program that died on the other node.
  if (/ssh .*failed: exit code 255\s*$/.test(ends.error ?? '')) return `command over SSH to ${ends.target} failed`;
  return /^(?!command |.*__replicate_)\S.{0,149}/.exec(ends.error ?? '')?.[0];
}

function lastStart(lines: readonly string[]): number {
  return Math.max(
    0,
    lines.findLastIndex((line) => /: start replication job/.test(line)),
  );
}
