/** Says why a replication job fails, for alerts and commands alike. */

interface FailedRun {
  readonly source?: string | undefined;
  readonly target: string;
  readonly error?: string | undefined;
}

export interface ReplicationCause {
  readonly says: string;
  /** Only the causes that something is decided by have a code. */
  readonly code?: 'full' | 'no-base' | 'no-connection' | 'ssh-failed' | 'exists' | 'missing' | 'no-quorum';
  /** The node that is full, or the volume that exists already. */
  readonly subject?: string;
}

const full = (subject: string): ReplicationCause => ({ code: 'full', subject, says: `out of space on ${subject}` });
const exists = ({ target }: FailedRun, subject: string) =>
  ({ code: 'exists', subject, says: `volume ${subject} already exists on ${target}` }) as const;

/** It gets the first two groups that its pattern captured. */
type DescribeCause = (run: FailedRun, first: string, second: string) => ReplicationCause | string;

/** The first pattern that matches any line counts. */
const CAUSES: readonly (readonly [RegExp, DescribeCause])[] = [
  [/cannot receive.*(out of space|no space left)|cannot receive.*quota/i, ({ target }) => full(target)],
  [/cannot create snapshot.*(out of space|no space)/i, ({ source }) => full(source ?? 'the source')],
  [/out of space|no space left on device|quota exceeded/i, ({ target }) => full(target)],
  [
    /no common base snapshot|does not match incremental source/i,
    ({ target }) => ({ code: 'no-base', says: `no common snapshot with ${target}: the job must be created again` }),
  ],
  [/host key verification failed/i, ({ target }) => `ssh host key of ${target} not accepted`],
  [/permission denied \(publickey/i, ({ target }) => `ssh to ${target} refused the key`],
  [
    /no route to host|connection (refused|timed out)|network is unreachable/i,
    ({ target }) => ({ code: 'no-connection', says: `no connection to ${target}` }),
  ],
  [/volume '([^']+)' already exists/i, exists],
  [/dataset is busy|target is busy/i, ({ target }) => `dataset busy on ${target}`],
  [/destination '?([^' ]+)'? exists/i, exists],
  [/destination .* has been modified/i, ({ target }) => `dataset on ${target} was changed there`],
  [/encrypted dataset .* may not be sent/i, () => 'its dataset is encrypted: Proxmox cannot replicate that'],
  [
    /storage '([^']+)' is not available on node '([^']+)'/i,
    (_, storage, node) => `storage ${storage} is not available on ${node}`,
  ],
  [
    /dataset does not exist|no such (volume|storage)|storage '[^']*' does not exist/i,
    ({ target }) => ({ code: 'missing', says: `volume or storage missing (source or ${target})` }),
  ],
  [/i\/o error|input\/output error|pool.*suspended/i, () => 'I/O error in the pool'],
  [
    /^command 'zfs [^|]*failed: got timeout/i,
    ({ source }) => `ZFS on ${source ?? 'the source'} did not answer in time`,
  ],
  [/unable to acquire|got timeout|lock request/i, () => 'a lock was not free in time'],
  [/no quorum|cluster not ready/i, () => ({ code: 'no-quorum', says: 'no quorum' })],
  // The sending side also says this when the other end gave up, so any other reason comes first.
  [/connection (closed|reset)|broken pipe/i, ({ target }) => `connection to ${target} broke`],
];

/**
 * Says in a few words why a job fails. It is undefined when neither its log nor its error does: most errors only repeat a
 * long command, or name the snapshot of that one try.
 */
export function findReplicationCause(log: readonly string[], run: FailedRun): ReplicationCause | undefined {
  const { error = '', target } = run;
  const lines = [...messagesOfLastTry(log), error];
  for (const [pattern, describe] of CAUSES) {
    const match = lines.map((line) => pattern.exec(line)).find((result) => result !== null);
    if (!match) continue;
    const [, first = '', second = ''] = match;
    const cause = describe(run, first, second);
    return typeof cause === 'string' ? { says: cause } : cause;
  }
  // The exit code 255 comes from ssh itself, and also from a program that died on the other node.
  if (/ssh .*failed: exit code 255\s*$/.test(error))
    return { code: 'ssh-failed', says: `command over SSH to ${target} failed` };
  const says = /^(?!command |.*__replicate_)\S.{0,149}/.exec(error)?.[0];
  return says === undefined ? undefined : { says };
}

function messagesOfLastTry(log: readonly string[]): string[] {
  const startIndex = log.findLastIndex((line) => /: start replication job/.test(line));
  return log
    .slice(Math.max(0, startIndex))
    .map((line) => line.replace(/^\S+ \S+ \d+-\d+: /, ''))
    .filter((line) => !/^(end replication job|command '|\(remote)/.test(line));
}

/** Words the error of a job for a line of a card. Proxmox's own text is mostly the whole command that failed. */
export function describeReplicationError(run: FailedRun): string {
  if (!run.error) return 'no reason given';
  return findReplicationCause([], run)?.says ?? 'its log in Proxmox says why';
}
