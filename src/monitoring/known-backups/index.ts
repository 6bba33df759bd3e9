import type { Observation } from '../../core/alerts/news.ts';
import type { BackupStorage, KnownBackups, ServerPruneJob } from '../../core/backups/backups.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { ClusterConnection, ClusterReader } from '../../core/cluster/cluster.ts';
import { Failed, plainFailure } from '../../core/failure.ts';
import { backupsFrom } from '../../core/pve/answers/storage.ts';
import { mayListBackups } from '../../core/pve/token-privileges.ts';
import { ARCHIVE_LIST_PATH } from '../systems/backups/memory.ts';
import { readServerPruneJobs } from './prune-jobs.ts';
import { type BackupSources, type FoundRows, listFromBestSource } from './sources.ts';
import { BackupTaskLogs } from './task-logs.ts';

/**
 * Proxmox lists backups only for a token that could also delete them, and gives any other token an empty list. This
 * connection fills such a list from sources that need no such right, for commands and for monitoring alike.
 */
export function withKnownBackups(connection: ClusterConnection, sources: BackupSources): ClusterConnection {
  const logs = new BackupTaskLogs(connection, sources.clock);
  const recentReader = readerKeptForAMinute(connection, sources);

  /** Returns undefined where the empty list of Proxmox is true. */
  async function findHiddenRows(
    reader: ClusterReader,
    node: string,
    storage: string,
    isSlow = false,
  ): Promise<FoundRows | undefined> {
    if (mayListBackups(await reader.permissions(), storage)) return undefined;
    return listFromBestSource({ ...sources, connection, logs, reader, node, isSlow }, storage);
  }

  async function knownBackups(reader: ClusterReader, node: string, storage: string): Promise<KnownBackups> {
    const listed = await reader.storedBackups(node, storage);
    const found = listed.length === 0 ? await findHiddenRows(reader, node, storage) : undefined;
    if (!found) return { source: 'storage', backups: listed };
    return { source: found.source, backups: backupsFrom(storage, found.rows), gap: found.gap?.why };
  }

  async function fillEmptyList(answer: Observation): Promise<Observation> {
    const [, node, storage] = ARCHIVE_LIST_PATH.exec(answer.endpoint) ?? [];
    if (!node || !storage || answer.status !== 200 || !Array.isArray(answer.data) || answer.data.length > 0)
      return answer;
    try {
      const found = await findHiddenRows(recentReader(), node, storage, true);
      if (!found) return answer;
      if (found.source !== 'logs') return { ...answer, data: found.rows };
      // Monitoring remembers what the logs of a node said while that node was online.
      const isWhole = found.gap === undefined || found.gap.isOffline;
      return { ...answer, data: found.rows, fromLogs: isWhole ? 'all' : 'some' };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const { kind, why } = plainFailure(error.failure);
      return { ...answer, status: kind === 'no-privilege' ? 403 : 502, data: undefined, error: why };
    }
  }

  return {
    ...connection,
    observe: async (endpoint, options) => fillEmptyList(await connection.observe(endpoint, options)),
    reader(recallGuest) {
      const reader = connection.reader(recallGuest);
      reader.knownBackups = (node, storage) => knownBackups(reader, node, storage);
      reader.serverPruneJobs = serverPruneJobsOnce(sources);
      return reader;
    },
  };
}

/** A reader asks each question once. So the storages of one poll share the rights, the nodes and the storage config. */
function readerKeptForAMinute(connection: ClusterConnection, { clock }: BackupSources): () => ClusterReader {
  // What the reader has cached is large in a large cluster, so it may be collected between polls.
  let kept: { readonly reader: WeakRef<ClusterReader>; readonly at: number } | undefined;
  return () => {
    const recent = kept && Math.abs(clock.now() - kept.at) < toMs(MINUTE) ? kept.reader.deref() : undefined;
    if (recent) return recent;
    const reader = connection.reader();
    kept = { reader: new WeakRef(reader), at: clock.now() };
    return reader;
  };
}

/** A plan asks for each of its guests. */
function serverPruneJobsOnce({ servers }: BackupSources) {
  const answers = new Map<string, Promise<readonly ServerPruneJob[]>>();
  return (storage: BackupStorage) => {
    const answer = answers.get(storage.id) ?? readServerPruneJobs(servers, storage);
    answers.set(storage.id, answer);
    return answer;
  };
}
