import type { Incident } from '../core/incident.ts';
import type { News, NewsKind, Severity } from '../core/news.ts';
import { severityRank } from '../core/severity.ts';
import { toMs, toSeconds } from '../core/time-units.ts';

/** This file sorts the kinds of news: which belong together, which deserve a card, and which never end by themselves. */

export const hasSeverityAtLeast = (severity: Severity, minimum: Severity): boolean =>
  severityRank(severity) >= severityRank(minimum);

/** What went well and what somebody did on purpose appears only in the daily report, whatever its phase. */
const DAILY_REPORT_KINDS: ReadonlySet<NewsKind> = new Set([
  'planned-migration',
  'ha-master-changed',
  'backup-succeeded',
  'backup-verify-finished',
  'backup-sync-finished',
  'datastore-gc-finished',
  'datastore-prune-finished',
  'replication-job-created',
  'replication-job-removed',
  'ct-created',
  'updates-available',
]);

/** Such news appear in the daily report even when they belong to an open incident. */
export const isForDailyReport = ({ kind, phase }: News): boolean => phase === 'note' || DAILY_REPORT_KINDS.has(kind);

/** Such news never open an incident, but they may be a line of one that is open. */
export const neverOpensIncident = (news: News): boolean => isForDailyReport(news) || news.severity === 'info';

/**
 * News of one group that open within minutes of each other have one cause more often than not: an offline storage, a full
 * pool, a cut line. They share a card with a table. Nodes, quorum and guests that run twice are in no group: each of them
 * has its own thread.
 */
const GROUPS: readonly (readonly [RegExp, string])[] = [
  [/^backup-(not-covered|too-old)$/, 'backup-age'],
  [/^backup-/, 'backup'],
  [/^datastore-/, 'datastore'],
  [/^replication-/, 'replication'],
  [/^(storage|zfs|share|san)-/, 'storage'],
  [/^disk-/, 'disk'],
  [/^drive-/, 'drive'],
  [/^site-/, 'site'],
  [/^copy-/, 'copy'],
  [/^(network|vpn)-/, 'network'],
  [/^kubernetes-/, 'kubernetes'],
  [/^host-/, 'host'],
  [/^system-backup-/, 'system-backup'],
  [/^certificate-/, 'certificate'],
  [/^guest-(?!runs-twice)/, 'guest'],
];

export const groupOfKind = (kind: NewsKind): string | undefined => GROUPS.find(([kinds]) => kinds.test(kind))?.[1];

/** To Proxmox a share that hangs is a storage that is offline, and the errors of a drive once came only by mail. */
const KIND_ALIASES: Partial<Record<NewsKind, NewsKind>> = {
  'share-trouble': 'storage-offline',
  'drive-trouble': 'system-mail',
};

/** Returns the names under which channels and silences may refer to this kind. */
export const kindWithAliases = (kind: NewsKind): readonly string[] => [kind, KIND_ALIASES[kind] ?? []].flat();

export const isFailedBackup = (kind: NewsKind): boolean => /^backup-(partial|failed|aborted|node-died)$/.test(kind);

/** These problems last until somebody fixes them, so finding one when monitoring starts does not mean that it is new. */
const LASTING_KINDS =
  /^(backup-(not-covered|too-old)|storage-|disk-|drive-|site-|copy-|zfs-|ceph-|(san|network|vpn|share|kubernetes|host)-|system-backup-|certificate-|updates-|replication-|votes-|qdevice-|link-|ha-disarmed|node-maintenance|guest-(down|locked|service-))/;
/** The first check finds all problems of these kinds, so one that is found later has begun later. */
const KINDS_SEEN_IN_FIRST_CHECK =
  /^(storage-|disk-|site-|guest-service-|zfs-|ceph-|\w+-trouble|certificate-|qdevice-|link-)/;
/** The first check does not wait for answers over SSH, so they may come this much later. */
const FIRST_CHECK_MARGIN_MS = toMs(5);

/** Both times are epoch milliseconds. */
export interface MonitoringStart {
  /** Monitoring of the cluster began at this time. */
  readonly since: number;
  /** By this time everything had been asked once. */
  readonly looked?: number | undefined;
}

/** Whether the problem began before monitoring did, or may have. */
export function predatesMonitoring(news: News, start: MonitoringStart): boolean {
  // Data that are stalled must wake somebody, however long ago that began.
  if (news.facts?.['nature'] === 'data' && news.severity === 'critical') return false;
  if (LASTING_KINDS.test(news.kind)) return !beganAfterFirstCheck(news, start);
  const happenedAt = news.endedAt ?? news.at ?? news.startedAt;
  // Proxmox counts whole seconds, so what ended in the same second may have ended after the start.
  return happenedAt !== undefined && happenedAt < Math.floor(toSeconds(start.since));
}

function beganAfterFirstCheck({ kind, incident, phase, startedAt, at }: News, { looked }: MonitoringStart): boolean {
  if (phase !== 'opens') return false;
  // Only a guest that monitoring has seen running counts as down.
  if (kind === 'guest-down' && /^guest\/\d+$/.test(incident)) return true;
  const beganAt = startedAt ?? at;
  if (looked === undefined || beganAt === undefined) return false;
  const isSeenInFirstCheck = KINDS_SEEN_IN_FIRST_CHECK.test(kind) || kind === 'guest-down';
  return isSeenInFirstCheck && toMs(beganAt) > looked + FIRST_CHECK_MARGIN_MS;
}

/** These events are over as soon as they have happened, and no news will ever say that they ended. */
const ONE_OFF_KINDS: ReadonlySet<NewsKind> = new Set([
  'service-relocated-after-start-failure',
  'guest-restarted',
  'system-mail',
  'test',
  'unparseable-notification',
]);

/** A disk's errors are no one-off event, and neither are guests that stay down after an outage: their end is reported. */
export const isOneOffEvent = ({ news }: Pick<Incident, 'news'>): boolean =>
  news.every(
    ({ kind, incident, facts }) => ONE_OFF_KINDS.has(kind) && !incident.startsWith('disk/') && !facts?.['stillDown'],
  );

/** Returns the guests that have the problem. Those of a backup run that went well are left out. */
export function guestsWithProblem(news: News): readonly NonNullable<News['guests']>[number][] {
  const { guest, guests = [] } = news;
  const affected = guests.filter(({ result }) => result === undefined || !/^(ok|good|success|warnings?)/i.test(result));
  if (affected.length === 0 && guest) return [guest];
  return affected;
}
