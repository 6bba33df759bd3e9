import {
  describeSilence,
  type Incident,
  SILENCE_RECORDS,
  type Silence,
  serverAsStorage,
  serverOfSilence,
} from '../../core/alerts/incident.ts';
import type { News } from '../../core/alerts/news.ts';
import { KINDS } from '../../core/alerts/news-kinds.ts';
import { toMs } from '../../core/basics/time-units.ts';
import { inQuotes } from '../../core/text/parts.ts';
import { openMembers } from '../grouping/members.ts';
import { isSystemNews } from '../grouping/system-groups.ts';
import { guestsWithProblem, kindWithAliases, nodeOfAlertKey } from '../kinds.ts';
import type { IncidentParts } from '../parts.ts';

/** Returns the reason not to post the incident, or undefined unless silences cover all of it. */
export function silencedReason(incident: Incident, silences: readonly Silence[]): string | undefined {
  if (silences.length === 0) return undefined;
  const open = openMembers(incident);
  const members = open.length > 0 ? open : incident.news;
  const covering = members.map(
    (news) => silences.find((silence) => silenceCovers(silence, news)) ?? workOnServer(news, members, silences),
  );
  const [first] = covering;
  if (first === undefined || covering.includes(undefined)) return undefined;
  return `silenced: ${describeSilence(first)}${first.reason && `, ${inQuotes(first.reason)}`}`;
}

/**
 * Whoever works on a Backup Server expects the backups to it to fail, and to grow old. Only a silence with an end covers
 * those, since they are posted then.
 */
function workOnServer(news: News, members: readonly News[], silences: readonly Silence[]): Silence | undefined {
  if (KINDS[news.kind].topic !== 'backup') return undefined;
  const causes = news.kind === 'backup-too-old' ? members : [news];
  const storages = causes
    .filter(({ blames }) => blames?.includes('storage') ?? true)
    .map(({ facts }) => facts?.storage);
  return silences.find(
    (server) =>
      serverOfSilence(server) !== undefined &&
      server.until !== undefined &&
      server.kind === undefined &&
      silences.some(({ id, storage }) => id === server.id && storages.includes(storage)),
  );
}

/** Everything that the silence names must match. A guest matches only when no other guest has the problem too. */
export function silenceCovers({ node, vmid, storage, kind }: Silence, news: News): boolean {
  if (kind !== undefined && !kindWithAliases(news.kind).includes(kind)) return false;
  if (node !== undefined && ![news.node, news.from, nodeOfAlertKey(news.incident)].includes(node)) return false;
  if (storage !== undefined && !storagesOf(news).includes(storage)) return false;
  if (vmid === undefined) return true;
  const guests = guestsWithProblem(news);
  return guests.length > 0 && guests.every((guest) => guest.vmid === vmid);
}

/** A backup server as a whole counts as the storage `pbs:<name>`. A backup that only names its storage has none. */
function storagesOf(news: News): readonly string[] {
  if (!isSystemNews(news) && KINDS[news.kind].topic !== 'storage') return [];
  const { storage, server } = news.facts ?? {};
  return [storage, server && serverAsStorage(server)].filter((name) => name !== undefined);
}

/** Proxmox gives a free vmid to the next guest, which must not inherit a silence. */
export async function endSilencesOfRemovedGuests({ store, clock, lastSeen, marks }: IncidentParts): Promise<void> {
  for (const { shelf, key, value, run, at: silencedAt } of await store.keptRecords(SILENCE_RECORDS)) {
    const { cluster, vmid } = value as Pick<Silence, 'cluster' | 'vmid'>;
    const seen = vmid && lastSeen?.(cluster);
    if (!seen) continue;
    const isGone = seen.seesAllGuests && !marks?.(cluster, vmid) && toMs(seen.at) > silencedAt;
    if (!isGone && !seen.destroyedAt?.some((times) => toMs(times[vmid] ?? 0) > silencedAt)) continue;
    const [at, body] = [clock.now(), { shelf, key, value: null }];
    await store.writeRecord({ ...body, run, at }, [{ at, id: run, kind: 'book', who: 'bot', body }]);
  }
}
