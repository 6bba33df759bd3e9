import type { ServerPruneJob } from '../../../src/core/backups/backups.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { describeSchedule } from '../../../src/core/pve/calendar-event.ts';
import {
  type BackupRetention,
  describeBackupRetention,
  mayKeepMore,
  RETENTION_KINDS,
  retentionParameter,
} from '../../../src/core/pve/retention.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';
import { type Attempt, attempt } from '../../cluster/reading/attempt.ts';

/** A Backup Server deletes backups by its own prune jobs, whatever a job of Proxmox VE is told to keep. */

export type ServerPruning = Attempt<readonly ServerPruneJob[]>;

const SERVER_FACT = { label: 'Backup Server', isInResult: true } as const;

/** The result is undefined for a storage that is not on a Backup Server. */
export async function readServerPruning(reader: ClusterReader, storage: string): Promise<ServerPruning | undefined> {
  const storages = await attempt(() => reader.backupStorages());
  if ('failed' in storages) return storages;
  const found = storages.value.find(({ id }) => id === storage);
  if (found?.type !== 'pbs') return undefined;
  const { serverPruneJobs } = reader;
  if (!serverPruneJobs) return { failed: 'no Backup Server was asked' };
  return attempt(() => serverPruneJobs(found));
}

export const deletesOnStorage = ({ enabled, reachesStorage, keep }: ServerPruneJob): boolean =>
  enabled && reachesStorage && keep !== 'all';

export function describeServerPruning(storage: string, pruning: ServerPruning): string {
  if ('failed' in pruning) return `What a Backup Server prunes on ${storage} is unknown: ${pruning.failed}.`;
  const jobs = pruning.value
    .filter(deletesOnStorage)
    .map(({ id, keep, schedule }) => `${id} keeps ${describeBackupRetention(keep)} (${describeSchedule(schedule)})`);
  if (jobs.length === 0) return `The Backup Server prunes nothing on ${storage} by itself.`;
  return `The Backup Server prunes on ${storage} by itself: its job ${jobs.join(', its job ')}. A backup stays only if every job keeps it.`;
}

export async function readServerPruningFacts(reader: ClusterReader, storages: readonly string[]): Promise<Fact[]> {
  const facts = [...new Set(storages)].map(async (storage) => {
    const pruning = await readServerPruning(reader, storage);
    if (!pruning) return [];
    return [{ ...SERVER_FACT, value: describeServerPruning(storage, pruning) }];
  });
  return (await Promise.all(facts)).flat();
}

/** A cluster is often given no right to delete on its Backup Server, and Proxmox VE does not show whether it has it. */
export async function readPruneRightFacts(reader: ClusterReader, storages: readonly string[]): Promise<Fact[]> {
  if (storages.length === 0) return [];
  const onServers = (await reader.backupStorages()).filter(({ id, type }) => type === 'pbs' && storages.includes(id));
  return onServers.map(({ id }) => ({
    ...SERVER_FACT,
    value:
      `The user or token of storage ${id} needs Datastore.Prune on the Backup Server, which was not checked. ` +
      'Without it nothing is deleted, and every backup ends with an error: then use keep:all, and a prune job of the server.',
  }));
}

/** Gives a result card what its plan found out about the Backup Server. */
export const serverPruningLines = (observations: readonly Fact[]): readonly string[] =>
  observations.filter(({ isInResult }) => isInResult).map(({ value }) => value);

export function describePruneScope({ namespace, depth }: Pick<ServerPruneJob, 'namespace' | 'depth'>): string {
  const top = namespace === '' ? 'the root namespace' : `namespace ${namespace}`;
  return depth === 0 ? `${top} only` : `${top} and ${depth === undefined ? 'all' : countOf(depth, 'level')} below`;
}

/** For each prune job with another rule, says whom it affects, and gives root's line that sets `wanted`. */
export function differingPruneJobs(jobs: readonly ServerPruneJob[], wanted: BackupRetention) {
  return jobs.filter(deletesOnStorage).flatMap(({ id, keep, ...scope }) => {
    if (keep === 'all' || retentionParameter(keep) === retentionParameter(wanted)) return [];
    const loss = mayKeepMore(keep, wanted) ? ' With the new rule, it may delete backups that it keeps today.' : '';
    const says = `The Backup Server’s prune job ${id} keeps ${describeBackupRetention(keep)}. It applies to ${describePruneScope(scope)}, including any backups of other jobs and clusters.${loss}`;
    const options =
      wanted === 'all'
        ? ['--disable true']
        : RETENTION_KINDS.filter((kind) => wanted[kind] || keep[kind]).map((kind) =>
            wanted[kind] ? `--keep-${kind} ${wanted[kind]}` : `--delete keep-${kind}`,
          );
    return { says, line: `proxmox-backup-manager prune-job update ${quoteForShell(id)} ${options.join(' ')}` };
  });
}
