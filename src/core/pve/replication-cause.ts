import type { Advice } from '../chat/card.ts';
import type { ClusterReader, ReplicationState } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import { asCode, cardText, commandText } from '../text/card-text.ts';
import { firstErrorLines, joinErrorLines } from './error-lines.ts';
import { FAILED_POOL_ERROR } from './failed-pool.ts';
import { endReceiveLine } from './unfinished-receive.ts';

/** Says why a replication job fails and what helps, for alerts and commands alike. */

type FailedRun = Pick<ReplicationState, 'source' | 'target' | 'error'>;

interface KnownCause {
  /** This names the cause in `rootCause` of `replay --json`, and groups jobs. Cards show the quote instead. */
  readonly says: string;
  /** Only the causes that choose advice or grouping have a code. */
  readonly code?:
    | 'full'
    | 'no-base'
    | 'no-origin'
    | 'no-connection'
    | 'ssh-failed'
    | 'exists'
    | 'missing'
    | 'no-memory'
    | 'encrypted'
    | 'receiving'
    | 'slow'
    | 'no-quorum';
  /** The node that is full, or the volume or vmid that it is about. */
  readonly subject?: string;
}

export interface ReplicationCause extends KnownCause {
  /** The first errors, in Proxmox's words. */
  readonly quote: string;
}

const full = (subject: string): KnownCause => ({ code: 'full', subject, says: `out of space on ${subject}` });

/** The first pattern that matches the quote counts. Its function gets the group that it captured. */
const CAUSES: readonly (readonly [RegExp, (run: FailedRun, captured: string) => KnownCause])[] = [
  [/cannot create snapshot.*(?:out of space|no space)/i, ({ source }) => full(source ?? 'the source')],
  [/out of space|no space left|quota exceeded|cannot receive.*quota/i, ({ target }) => full(target)],
  [
    /no common base snapshot|match incremental source/i,
    ({ target }) => ({ code: 'no-base', says: `no common snapshot with ${target}: the job must be created again` }),
  ],
  [/local origin for clone/i, ({ target }) => ({ code: 'no-origin', says: `origin of a clone is not on ${target}` })],
  [
    /no route to host|port \d+: connection (?:refused|timed out)|network is unreachable/i,
    ({ target }) => ({ code: 'no-connection', says: `no connection to ${target}` }),
  ],
  [
    /(?:volume|destination) '?([^' ]+)'? (?:already )?exists/i,
    ({ target }, subject) => ({ code: 'exists', subject, says: `volume ${subject} already exists on ${target}` }),
  ],
  [
    /encrypted dataset (\S+) may not be sent/,
    (_, subject) => ({ code: 'encrypted', subject, says: `${subject} is encrypted` }),
  ],
  [
    /^[^·]*[/ ](vm-\d+-state-[\w-]+)(?:': dataset)? does not exist/,
    (_, subject) => ({ code: 'no-memory', subject, says: `saved memory ${subject} is missing` }),
  ],
  [
    /-(\d+)-disk-\d+\/%recv/,
    ({ target }, subject) => ({ code: 'receiving', subject, says: `an unfinished replication waits on ${target}` }),
  ],
  // Behind another error, this only says that the failed copy has left nothing.
  [
    /^[^·]*(?:(?:dataset|volume \S+|storage '[^']*') does not exist|no such (?:volume|storage))/i,
    ({ target }) => ({ code: 'missing', says: `volume or storage missing (source or ${target})` }),
  ],
  [/no quorum|cluster not ready/i, () => ({ code: 'no-quorum', says: 'no quorum' })],
  // The exit code 255 comes from ssh itself, and also from a program that died on the other node.
  [
    /^command '[^·]*\bssh [^·]*failed: exit code 255$/,
    ({ target }) => ({ code: 'ssh-failed', says: `command over SSH to ${target} failed` }),
  ],
];

/** The log may have the same words from the target, so only the error of the job itself is about the source. */
const SLOW_ON_SOURCE = /^command 'zfs [^|]*failed: got timeout/;

/** It is undefined when there is neither an error nor a log that says anything. */
export function findReplicationCause(log: readonly string[], run: FailedRun): ReplicationCause | undefined {
  const { error = '', source = 'the source' } = run;
  const startOfLastTry = log.findLastIndex((line) => line.endsWith(': start replication job'));
  const quote = joinErrorLines(firstErrorLines(error, log.slice(startOfLastTry + 1)));
  if (quote === '') return undefined;
  for (const [pattern, describe] of CAUSES) {
    const match = pattern.exec(quote);
    if (match) return { ...describe(run, match[1] ?? ''), quote };
  }
  if (SLOW_ON_SOURCE.test(error)) return { code: 'slow', says: `ZFS on ${source} did not answer in time`, quote };
  return { says: quote, quote };
}

type Codes = readonly KnownCause['code'][];
const LASTING_CODES: Codes = ['full', 'no-base', 'no-origin', 'exists', 'missing', 'no-memory', 'encrypted'];
const LASTING_ERROR =
  /host key verification|permission denied \(|not available on node|replicate feature|unable to replicate/i;
const PASSING_CODES: Codes = ['no-connection', 'no-quorum', 'slow'];
const PASSING_ERROR = /got timeout|timed out|not responding|broken pipe|connection (?:\S+ ){0,2}(?:closed|reset)/i;

/** Says whether only a person can fix this, or Proxmox's next try usually works. A lasting error also cuts the connection. */
export function outlookOf({ code, quote }: ReplicationCause): 'lasts' | 'passes' | 'unknown' {
  if (LASTING_CODES.includes(code) || LASTING_ERROR.test(quote)) return 'lasts';
  return PASSING_CODES.includes(code) || PASSING_ERROR.test(quote) ? 'passes' : 'unknown';
}

/** Quotes why a job has failed on `node`. Its state mostly names only the command, and the cause is in its log (PVE 9.2). */
export async function readReplicationError(
  reader: Pick<ClusterReader, 'replicationLog'>,
  node: string,
  state: Pick<ReplicationState, 'id' | 'target' | 'error' | 'running'>,
): Promise<{ readonly quote: string; readonly cause?: ReplicationCause }> {
  // A new try has emptied the log of the one that failed.
  const log = state.running ? [] : await unlessFailed(() => reader.replicationLog(node, state.id));
  const cause = findReplicationCause(log ?? [], { ...state, source: node });
  const quote = cause?.quote ?? 'no reason given';
  return { cause, quote: log ? quote : `${quote} (its log could not be read)` };
}

/** Names one thing to do by hand. Where the cause suggests none, the log of the job may. */
export function replicationAdvice(cause: ReplicationCause | undefined, target = 'its target', source?: string): Advice {
  const { code, subject = '' } = cause ?? {};
  const needs = [target];
  if (code === 'full')
    return { id: 'free-space', says: `free space on ${subject}, then run it again.`, needs: [subject, target] };
  if (code === 'no-connection') return { id: 'check-power', says: `check power and network of ${target}.`, needs };
  if (code === 'exists') {
    const says = `if nothing uses ${subject} on ${target}, rename or delete it there, then run it again.`;
    return { id: 'remove-volume', says, needs };
  }
  if (code === 'no-base') {
    const says = cardText`${commandText('replication renew')} deletes the old copy there, and copies everything.`;
    return { id: 'renew-replication', says, needs };
  }
  if (code === 'no-origin') {
    const says = `replicate the template of this linked clone to ${target} first, then run it again.`;
    return { id: 'replicate-template', says, needs };
  }
  if (code === 'receiving') {
    const says = cardText`end the unfinished replication that blocks it, as root on ${target}: ${asCode(endReceiveLine([Number(subject)]))}`;
    return { id: 'end-receive', says, needs };
  }
  const onSource = source ? [source] : [];
  if (code === 'encrypted') {
    const says = `update Proxmox VE on both nodes (encrypted disks need libpve-storage-perl 9.1.3 and its ZFS), or move ${subject} to unencrypted storage.`;
    return { id: 'encrypted-disk', says, needs: onSource };
  }
  const [, vmid, snapshot] = /^vm-(\d+)-state-(.+)/.exec(subject) ?? [];
  if (code === 'no-memory' && vmid && snapshot) {
    const says = cardText`delete the snapshot whose saved memory is missing: ${commandText('snapshot delete', { vmid, snapshot })}`;
    return { id: 'delete-snapshot', says, needs };
  }
  if (cause?.code === 'slow')
    return { id: 'check-pool', says: `look for a scrub or a failing disk, since ${cause.says}.`, needs: onSource };
  const readLog = { id: 'read-log', says: 'read its log in Proxmox, under Replication.', needs: onSource };
  if (!source || !(code === 'missing' || FAILED_POOL_ERROR.test(cause?.quote ?? ''))) return readLog;
  const recover = cardText`If ${source} has lost the disks, keep the job, and start from the replica: ${asCode(`{root}recover ${source}`)}`;
  return { ...readLog, further: [recover] };
}
