import type { Incident } from '../core/incident.ts';
import type { News, NewsKind, Severity } from '../core/news.ts';
import { weight } from '../core/severity.ts';

/** What belongs together, what is worth a card, and how grave it is. */

export const atLeast = (severity: Severity, least: Severity): boolean => weight(severity) >= weight(least);

/** In the daily report alone, whatever their phase: what went well, and what somebody did on purpose. */
const DIGEST: ReadonlySet<NewsKind> = new Set([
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

/** A line of the daily report, also where it belongs to an incident that is open. */
export const isDigest = ({ kind, phase }: News): boolean => phase === 'note' || DIGEST.has(kind);

/** Never an incident of its own; it may still be a line of one that is open. */
export const isNote = (news: News): boolean => isDigest(news) || news.severity === 'info';

/**
 * News of one group that open within minutes of each other have one cause more often than not: a dead storage, a full
 * pool, a cut line. They share a card with a table. Nodes and quorum never do, nor guests that run twice: each has its own thread.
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

export const groupOf = (kind: NewsKind): string | undefined => GROUPS.find(([kinds]) => kinds.test(kind))?.[1];

/** To Proxmox a share that hangs is a storage that is offline, and the errors of a drive once came only by mail. */
const ALSO_CALLED: Partial<Record<NewsKind, NewsKind>> = {
  'share-trouble': 'storage-offline',
  'drive-trouble': 'system-mail',
};

/** What channels and silences may call it. */
export const namesOf = (kind: NewsKind): readonly string[] => [kind, ALSO_CALLED[kind] ?? []].flat();

export const isFailedBackup = (kind: NewsKind): boolean => /^backup-(partial|failed|aborted|node-died)$/.test(kind);

/** What stands until somebody mends it, however long it has: on the first look it is no change. */
const STANDING =
  /^(backup-(not-covered|too-old)|storage-|disk-|drive-|site-|copy-|zfs-|ceph-|(san|network|vpn|share|kubernetes|host)-|system-backup-|certificate-|updates-|replication-|votes-|qdevice-|link-|ha-disarmed|node-maintenance|guest-(down|locked|service-))/;
/** Of these the first look sees all, so that what is first seen later has begun later. */
const SEEN_AT_ONCE = /^(storage-|disk-|site-|guest-service-|zfs-|ceph-|\w+-trouble|certificate-|qdevice-|link-)/;
/** Milliseconds: answers over SSH are not waited for. */
const MARGIN = 5000;

/** Epoch milliseconds. `looked`: when everything had been asked once. */
export interface Start {
  readonly since: number;
  readonly looked?: number | undefined;
}

/** Whether it happened before monitoring began, or cannot be told from that. */
export function stoodBefore(news: News, start: Start): boolean {
  // Data that stand still must wake somebody, since whenever they do.
  if (news.facts?.['nature'] === 'data' && news.severity === 'critical') return false;
  if (STANDING.test(news.kind)) return !beganLater(news, start);
  const when = news.endedAt ?? news.at ?? news.startedAt;
  // Proxmox counts whole seconds: one that ended in the same second may have ended later.
  return when !== undefined && when < Math.floor(start.since / 1000);
}

function beganLater({ kind, incident, phase, startedAt, at }: News, { looked }: Start): boolean {
  if (phase !== 'opens') return false;
  // Only a guest that monitoring has seen running counts as down.
  if (kind === 'guest-down' && /^guest\/\d+$/.test(incident)) return true;
  const began = startedAt ?? at;
  if (looked === undefined || began === undefined) return false;
  return (SEEN_AT_ONCE.test(kind) || kind === 'guest-down') && began * 1000 > looked + MARGIN;
}

/** Something that happened and is over in that moment; nothing will ever say that it ended. */
const MOMENTS: ReadonlySet<NewsKind> = new Set([
  'service-relocated-after-start-failure',
  'guest-restarted',
  'system-mail',
  'test',
  'unparseable-notification',
]);

/** Of a disk's errors the end is told, and of guests that stay down after an outage. */
export const isMoment = ({ news }: Pick<Incident, 'news'>): boolean =>
  news.every(
    ({ kind, incident, facts }) => MOMENTS.has(kind) && !incident.startsWith('disk/') && !facts?.['stillDown'],
  );

/** Every guest it is about that is not well, by vmid. */
export function badGuests(news: News): readonly NonNullable<News['guests']>[number][] {
  const { guest, guests = [] } = news;
  const bad = guests.filter(({ result }) => result === undefined || !/^(ok|good|success|warnings?)/i.test(result));
  return bad.length > 0 || !guest ? bad : [guest];
}
