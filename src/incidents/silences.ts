import { describeSilence, type Incident, type Silence } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { KINDS } from '../core/news-kinds.ts';
import { openMembers } from './grouping.ts';
import { guestsWithProblem, kindWithAliases, nodeOfAlertKey } from './kinds.ts';
import { isSystemNews } from './system-groups.ts';

/** Returns the reason not to post the incident, or undefined unless silences cover all of it. */
export function silencedReason(incident: Incident, silences: readonly Silence[]): string | undefined {
  if (silences.length === 0) return undefined;
  const open = openMembers(incident);
  const members = open.length > 0 ? open : incident.news;
  const covering = members.map((news) => silences.find((silence) => silenceCovers(silence, news)));
  const [first] = covering;
  if (first === undefined || covering.includes(undefined)) return undefined;
  return `silenced: ${describeSilence(first)}, ${first.reason}`;
}

/** Everything that the silence names must match. A guest matches only when no other guest has the problem too. */
export function silenceCovers({ node, vmid, storage, kind }: Silence, news: News): boolean {
  if (kind !== undefined && !kindWithAliases(news.kind).includes(kind)) return false;
  if (node !== undefined && ![news.node, news.from, nodeOfAlertKey(news.incident)].includes(node)) return false;
  if (storage !== undefined && storage !== storageOf(news)) return false;
  if (vmid === undefined) return true;
  const guests = guestsWithProblem(news);
  return guests.length > 0 && guests.every((guest) => guest.vmid === vmid);
}

/** A backup server as a whole counts as the storage `pbs:<name>`. A backup that only names its storage has none. */
function storageOf(news: News): string | undefined {
  if (!isSystemNews(news) && KINDS[news.kind].topic !== 'storage') return undefined;
  const { storage, server } = news.facts ?? {};
  return storage ?? (server && `pbs:${server}`);
}
