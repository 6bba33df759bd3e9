import { describeSilence, serverAsStorage } from '../../../src/core/alerts/incident.ts';
import type { NewsKind } from '../../../src/core/alerts/news.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { BackupStorage } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { askBriefly, type Cover, NOT_SILENCED, type Scope, type SilenceOptions } from './cover.ts';
import { silenceId } from './id.ts';
import { storageIds } from './named-subject.ts';

/** A silence for all clusters is stored as ordinary silences that share one id. This file finds out what they cover. */

type Cluster = PlanContext['clusters'][number];

/** Returns undefined for what only the request's own cluster can have, such as a datastore. */
export async function coverAllClusters(wanted: SilenceOptions, context: PlanContext): Promise<Cover | undefined> {
  if ((wanted.node ?? wanted.vmid ?? wanted.job) !== undefined) {
    if (context.clusters.length === 1) return undefined;
    fail('bad-input', {
      what: NOT_SILENCED,
      why: 'A node, guest or job is in one cluster',
      next: 'leave out cluster:all, or silence a storage: or kind:',
    });
  }
  const { allowed, denied } = clustersWithRight('alert.silence', context);
  const names = allowed.map(({ name }) => name);
  const kind = wanted.kind === undefined ? {} : { kind: wanted.kind as NewsKind };
  const found = wanted.storage && (await findStorageEverywhere(wanted.storage, allowed, context));
  if (wanted.storage && !found) return undefined;
  const scope: Scope = found ? { storage: found.server ? serverAsStorage(found.server) : found.name, ...kind } : kind;
  const id = silenceId({ clusters: names, ...scope, seconds: wanted.until ?? wanted.for ?? null });
  const records = names.flatMap((cluster): Cover['records'] =>
    found
      ? found
          .storagesIn(cluster)
          .map((storage) => ({ key: `${id}/${cluster}/${storage}`, cluster, scope: { storage, ...kind } }))
      : [{ key: `${id}/${cluster}`, cluster, scope }],
  );
  return { id, what: describeSilence(scope), records, facts: clusterFacts(names, denied) };
}

export function clusterFacts(names: readonly string[], denied: readonly string[]): Fact[] {
  const covered: Fact = { label: 'Clusters', value: names.join(', '), stands: 'in-summary' };
  const value = `${denied.join(', ')}, where you may not do so now`;
  return denied.length > 0 ? [covered, { label: 'Not silenced', value, stands: 'in-summary' }] : [covered];
}

/** The clusters in which the asker may take this action, and the names of the others that they see. */
export function clustersWithRight(action: string, { clusters, reader }: PlanContext) {
  const isAllowed = ({ name, isDenied }: Cluster) => name === reader.name || !isDenied?.(action);
  return {
    allowed: clusters.filter(isAllowed),
    denied: clusters.filter((cluster) => !isAllowed(cluster)).map(({ name }) => name),
  };
}

/** The policies of every other cluster are asked too, so that none of its approvals is skipped. */
export function actionsElsewhere(
  action: string,
  clusters: readonly string[],
  { reader }: PlanContext,
): Pick<PlanBody, 'also'> {
  const others = clusters.filter((cluster) => cluster !== reader.name);
  return others.length > 0 ? { also: others.map((cluster) => ({ action, risk: 'routine', cluster })) } : {};
}

interface StorageEverywhere {
  /** The storage as it is spelled. */
  readonly name: string;
  /** The Backup Server behind it, if the bot monitors that. */
  readonly server?: string;
  /** What is silenced in that cluster. */
  storagesIn(cluster: string): readonly string[];
}

/**
 * Finds a storage that any of the clusters has, or a Backup Server by its name in the config. A Backup Server is silenced
 * together with every storage on it, whatever each cluster calls that.
 */
async function findStorageEverywhere(
  wanted: string,
  clusters: readonly Cluster[],
  { backupServers = [] }: PlanContext,
): Promise<StorageEverywhere | undefined> {
  const forBackups = await askEach<BackupStorage>(clusters, (reader) => reader.backupStorages());
  const all = [...forBackups.values()].flatMap((storages) => storages ?? []);
  const typed = findByName(all, wanted, ({ id }) => id)?.id;
  const servers = backupServers.filter(({ name, serves }) =>
    typed === undefined ? name === wanted.toLowerCase() : all.some((one) => one.id === typed && serves(one)),
  );
  const [server] = servers;
  if (server && servers.length === 1) {
    const idsAmong = (storages: readonly BackupStorage[]) => storages.filter(server.serves).map(({ id }) => id);
    return {
      name: typed ?? server.name,
      server: server.name,
      // A cluster that does not answer is taken to call it as the others do.
      storagesIn: (cluster) => [serverAsStorage(server.name), ...new Set(idsAmong(forBackups.get(cluster) ?? all))],
    };
  }
  if (typed !== undefined) return { name: typed, storagesIn: () => [typed] };
  const ids = [...new Set([...(await askEach(clusters, storageIds)).values()].flatMap((own) => own ?? []))];
  const name = findByName(ids, wanted, String);
  return name === undefined ? undefined : { name, storagesIn: () => [name] };
}

/** By cluster, its answer, which is undefined if there was none in time. */
async function askEach<T>(clusters: readonly Cluster[], read: (reader: Cluster['reader']) => Promise<readonly T[]>) {
  const ask = async ({ name, reader }: Cluster) => [name, await askBriefly(() => read(reader))] as const;
  return new Map(await Promise.all(clusters.map(ask)));
}
