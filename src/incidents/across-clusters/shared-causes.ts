import type { Config } from '../../config/schema.ts';
import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import type { News } from '../../core/alerts/news.ts';
import { isKind } from '../../core/alerts/news-kinds.ts';
import type { RemoteStorage } from '../../core/backups/backups.ts';
import { isServerOf, pbsOriginOf } from '../../core/backups/pbs.ts';
import { HOUR, MINUTE } from '../../core/basics/time-units.ts';
import { isFailedBackup } from '../kinds.ts';

/**
 * This file decides which problems of different clusters have one cause. Clusters have only two things in common: the
 * servers of their storages, and the way to them from the bot. A node that is lost here never explains one there.
 */

export interface SharedCauseParts {
  readonly config: Partial<Pick<Config, 'pbs'>>;
  /** Returns the storages of a cluster that are on a server, as monitoring last saw them. */
  readonly remoteStorages?: (cluster: string) => readonly RemoteStorage[] | undefined;
}

/** The last answers of clusters that were cut off together are one poll apart. */
const SAME_SILENCE_WITHIN = 2 * MINUTE;
/** Two sites may each have a NAS at the same private address, so the time must agree as well. */
const SAME_TROUBLE_WITHIN = 15 * MINUTE;
/** The backup jobs of the clusters are spread over the night. */
const SAME_NIGHT_WITHIN = 12 * HOUR;

export const isClusterSilence = ({ kind, incident }: News): boolean => kind === 'cluster-blind' && incident === 'blind';

function storageTroubleOf({ kind, blames }: News): 'away' | 'full' | 'backup' | undefined {
  if (isKind(kind, 'storage-offline', 'share-trouble')) return 'away';
  if (kind === 'storage-full') return 'full';
  return isFailedBackup(kind) && blames?.includes('storage') ? 'backup' : undefined;
}

export const mayHaveSharedCause = (news: News): boolean =>
  isClusterSilence(news) || storageTroubleOf(news) !== undefined;

/** Whether `news` is one more sign of the cause that `known` reports. */
export function hasSharedCause(known: News, news: News, parts: SharedCauseParts): boolean {
  if (isClusterSilence(known)) {
    const isSilence = isClusterSilence(news) || (news.kind === 'storage-offline' && isAboutWholeBackupServer(news));
    return isSilence && areWithin(SAME_SILENCE_WITHIN, known.startedAt, news.startedAt);
  }
  const trouble = storageTroubleOf(news);
  if (trouble === undefined || trouble !== storageTroubleOf(known)) return false;
  const one = locate(known, parts);
  const other = locate(news, parts);
  if (!one || !other || !isSameServer(one, other)) return false;

  if (trouble !== 'away' && one.datastore !== other.datastore) return false;
  // A datastore is as full for one cluster as for another, whenever each has said so.
  if (trouble === 'full' && one.datastore !== undefined) return true;
  if (trouble === 'backup')
    return known.advice?.id === news.advice?.id && areWithin(SAME_NIGHT_WITHIN, known.at, news.at);
  return (
    areWithin(SAME_TROUBLE_WITHIN, known.at, news.at) || areWithin(SAME_TROUBLE_WITHIN, known.startedAt, news.startedAt)
  );
}

const areWithin = (seconds: number, one: number | undefined, other: number | undefined): boolean =>
  one !== undefined && other !== undefined && Math.abs(one - other) <= seconds;

const isAboutWholeBackupServer = ({ incident }: News): boolean => ALERT_KEYS.backupServer.matches(incident);

interface StoragePlace {
  /** Its server is known by these. */
  readonly addresses: readonly string[];
  readonly fingerprint?: string | undefined;
  readonly datastore: string | undefined;
}

function isSameServer(one: StoragePlace, other: StoragePlace): boolean {
  if (one.fingerprint && other.fingerprint) return one.fingerprint === other.fingerprint;
  return one.addresses.some((address) => other.addresses.includes(address));
}

function locate({ cluster, incident, facts }: News, parts: SharedCauseParts): StoragePlace | undefined {
  const { pbs = {} } = parts.config;
  const ofDatastore = ALERT_KEYS.datastore.read(incident);
  const name = (ofDatastore ?? ALERT_KEYS.backupServer.read(incident))?.server ?? '';
  if (pbs[name]) return { addresses: [new URL(pbs[name].url).origin], datastore: ofDatastore?.datastore };

  const storage = parts.remoteStorages?.(cluster)?.find(({ id }) => id === facts?.storage);
  if (!storage) return undefined;
  const { server = '', fingerprint } = storage.settings;
  if (storage.type !== 'pbs') return { addresses: [server.toLowerCase()], datastore: undefined };
  const configured = Object.values(pbs).filter((candidate) => isServerOf(storage, candidate));
  const addresses = [pbsOriginOf(storage) ?? server, ...configured.map(({ url }) => new URL(url).origin)];
  return { addresses, fingerprint: fingerprint?.toLowerCase(), datastore: storage.settings['datastore'] };
}
