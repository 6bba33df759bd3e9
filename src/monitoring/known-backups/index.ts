import type { Observation } from '../../core/alerts/news.ts';
import type { BackupStorage, KnownBackups, ServerPruneJob } from '../../core/backups/backups.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { ClusterConnection, ClusterReader } from '../../core/cluster/cluster.ts';
import { Failed, plainFailure, unlessFailed } from '../../core/failure.ts';
import { backupsFrom, vmidOfBackupRow } from '../../core/pve/answers/storage.ts';
import { listsOnlySomeBackups, mayListBackups } from '../../core/pve/token-privileges.ts';
import { privilegesOfTable, type RightsTable } from '../../core/site/monitoring-rights.ts';
import { ARCHIVE_LIST_PATH } from '../systems/backups/memory.ts';
import { readServerPruneJobs } from './prune-jobs.ts';
import { type BackupSources, type FoundBackupRows, listFromBestSource } from './sources.ts';
import { BackupTaskLogs } from './task-logs.ts';

type ListPlace = { readonly reader: ClusterReader; readonly node: string; readonly storage: string };

const NO_SOURCE: FoundBackupRows = {
  source: 'logs',
  rows: [],
  gap: { why: 'not all guests are listed', isOffline: false },
};

/**
 * Proxmox lists only the backups that the token could also delete, and does not say that it leaves any out. This
 * connection fills in the others from sources that need no such right, for commands and for monitoring alike.
 */
export function withKnownBackups(connection: ClusterConnection, sources: BackupSources): ClusterConnection {
  const logs = new BackupTaskLogs(connection, sources.clock);
  const recentReader = readerKeptForAMinute(connection, sources);

  /** Returns what the list of Proxmox lacks, or undefined where that list is whole. */
  async function findHiddenRows(
    place: ListPlace,
    isEmpty: boolean,
    isSlow = false,
  ): Promise<FoundBackupRows | undefined> {
    const { reader, node, storage } = place;
    const rights = await reader.permissions();
    const ask = () => listFromBestSource({ ...sources, connection, logs, reader, node, isSlow }, storage);
    if (!listsOnlySomeBackups(rights, storage)) return isEmpty && !mayListBackups(rights, storage) ? ask() : undefined;
    const isListed = (vmid: number) => mayListBackups(rights, storage, vmid);
    const found = (await unlessFailed(ask)) ?? NO_SOURCE;
    return { ...found, rows: found.rows.filter((row) => !isListed(vmidOfBackupRow(row) ?? 0)), isListed };
  }

  async function knownBackups(reader: ClusterReader, node: string, storage: string): Promise<KnownBackups> {
    // The rights are read beside the list, so that they cost no round trip.
    const [listed, rights] = await Promise.all([
      reader.storedBackups(node, storage),
      unlessFailed(() => reader.permissions()),
    ]);
    const isEmpty = listed.length === 0;
    const found = isEmpty || rights ? await findHiddenRows({ reader, node, storage }, isEmpty) : undefined;
    if (!found) return { source: 'storage', backups: listed };
    const { source, rows, gap, isListed } = found;
    return { source, backups: [...listed, ...backupsFrom(storage, rows)], gap: gap?.why, isListed };
  }

  async function fillList(answer: Observation, knownRights: RightsTable = {}): Promise<Observation> {
    const [, node, storage] = ARCHIVE_LIST_PATH.exec(answer.endpoint) ?? [];
    const { status, data } = answer;
    if (!node || !storage || status !== 200 || !Array.isArray(data)) return answer;
    if (data.length > 0 && !listsOnlySomeBackups(privilegesOfTable(knownRights), storage)) return answer;
    try {
      const found = await findHiddenRows({ reader: recentReader(), node, storage }, data.length === 0, true);
      if (!found) return answer;
      if (found.source !== 'logs') return { ...answer, data: [...data, ...found.rows], isFilled: true };
      // Monitoring remembers what the logs of a node said while that node was online.
      const isWhole = found.gap === undefined || found.gap.isOffline;
      const rows = found.isListed ? { loggedRows: found.rows } : { data: found.rows };
      return { ...answer, ...rows, fromLogs: isWhole ? 'all' : 'some' };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const { kind, why } = plainFailure(error.failure);
      return { ...answer, status: kind === 'no-privilege' ? 403 : 502, data: undefined, error: why };
    }
  }

  return {
    ...connection,
    observe: async (endpoint, options) => fillList(await connection.observe(endpoint, options), options?.rights),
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
