import { z } from 'zod';
import type { Incident } from '../../core/alerts/incident.ts';
import type { News } from '../../core/alerts/news.ts';
import { isKind } from '../../core/alerts/news-kinds.ts';
import { canonicalJson } from '../../core/basics/json.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import type { EndangeredCopy } from '../../core/ha/endangered-copy.ts';
import type { Store } from '../../core/store/store.ts';
import { nodeOfAlertKey } from '../kinds.ts';

/** The alert of an outage stores what monitoring last observed of its endangered copies. */

type WithNews = Pick<Incident, 'news'>;

/**
 * Monitoring sends such a note when the state of the disks on a failed node changes. All notes about one outage have
 * the same `startedAt`, a time within that outage, by which they find its alert.
 */
export const isNoteOnCopies = ({ phase, facts }: News): boolean => phase === 'note' && facts?.oldCopies !== undefined;

/** Whoever leaves a guest where it is for so long wants it there. */
export const MOVE_HOME_OFFERED_MS = toMs(DAY);

export const newestPerJob = (copies: readonly EndangeredCopy[]): EndangeredCopy[] =>
  [...new Map(copies.map((copy) => [copy.job, copy])).values()].sort((a, b) => (a.job < b.job ? -1 : 1));

/** Copies may be kept for days after their alert has ended. This loads such alerts, unless they are among `loaded`. */
export async function loadAlertsOfNotes(
  store: Pick<Store, 'incidents'>,
  cluster: string,
  news: readonly News[],
  loaded: readonly Incident[],
): Promise<Incident[]> {
  const notes = news.filter(isNoteOnCopies);
  if (notes.length === 0) return [];
  const since = toMs(Math.min(...notes.map(({ startedAt = 0 }) => startedAt)));
  const resolved = await store.incidents({ cluster, states: ['resolved'], since });
  return resolved.filter(
    ({ id, key }) => notes.some(({ incident }) => incident === key) && !loaded.some((other) => other.id === id),
  );
}

/** Puts the note into the alert of its own outage, in place of the last one. Returns undefined if that changes nothing. */
export function fileNoteOnCopies(known: readonly Incident[], note: News): Incident | undefined {
  const [alert] = known
    .filter(({ key, news }) => key === note.incident && news.some(({ facts }) => facts?.rescue))
    .filter(({ resolvedAt }) => resolvedAt === undefined || resolvedAt >= toMs(note.startedAt ?? 0))
    .sort((a, b) => a.openedAt - b.openedAt);
  if (!alert) return undefined;
  const last = alert.news.find((news) => isNoteOnCopies(news) && news.startedAt === note.startedAt);
  const before = last?.facts?.oldCopies ?? [];
  // A job that a later outage has taken over is missing from the note, and its copy keeps its last state.
  const oldCopies = newestPerJob([...before, ...(note.facts?.oldCopies ?? [])]);
  if (canonicalJson(oldCopies) === canonicalJson(before)) return undefined;
  const filed = { ...note, facts: { ...note.facts, oldCopies } };
  if (last) return { ...alert, news: alert.news.map((news) => (news === last ? filed : news)) };
  return { ...alert, news: [...alert.news, filed] };
}

export function copiesOfAlert(incident: Pick<Incident, 'key' | 'news' | 'state'>): readonly EndangeredCopy[] {
  const { key, news } = incident;
  if (nodeOfAlertKey(key) === undefined) return news.at(-1)?.facts?.oldCopies ?? [];
  return newestPerJob([...unobservedCopies(incident), ...news.flatMap(({ facts }) => facts?.oldCopies ?? [])]);
}

const storedProtection = z.object({ disabled: z.array(z.string()) });

/**
 * The alerts of earlier releases only name the jobs, and which of them were disabled. Such a copy is called neither kept
 * nor overwritten. If monitoring still follows it, the first poll brings its state.
 */
function unobservedCopies(incident: Pick<Incident, 'news' | 'state'>): EndangeredCopy[] {
  const { news, state } = incident;
  const stored = storedProtection.safeParse(news.findLast(({ facts }) => facts?.kept)?.facts?.kept).data;
  const nodeIs = state === 'open' && nodeUpSince(incident) === undefined ? 'away' : 'joined';
  return news
    .flatMap(({ facts }) => facts?.rescue ?? [])
    .map(({ job, returns: node }): EndangeredCopy => {
      const common = { vmid: Number.parseInt(job, 10), job, node, nodeIs, switchedOff: [] } as const;
      if (state === 'resolved') return { ...common, state: 'unknown', threats: [] };
      if (stored?.disabled.includes(job)) return { ...common, state: 'unknown', threats: ['failback'] };
      return { ...common, state: 'to-be-overwritten', threats: ['replication'] };
    });
}

/** Returns epoch seconds, or undefined while the node is away. */
export function nodeUpSince({ news }: WithNews): number | undefined {
  return news.findLast(({ kind }) => isKind(kind, 'node-lost', 'node-back'))?.facts?.up;
}
