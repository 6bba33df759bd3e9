import { isDeepStrictEqual } from 'node:util';
import { closingNews, isAboutPastEvent } from '../../core/alerts/closing.ts';
import { type AcceptedState, endsWithItsProblem, isOngoing, isSpent } from '../../core/alerts/exception-record.ts';
import { allowsAbsentNode, type Exception, REPLICATION_RESUMES_WITHIN } from '../../core/alerts/exceptions.ts';
import { type Incident, isReadableSilence, SILENCE_RECORDS, type Silence } from '../../core/alerts/incident.ts';
import { guestsWithProblem, openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { problemsOfAlert } from '../../core/alerts/problems.ts';
import { lengthOfProblem } from '../../core/alerts/worse.ts';
import { MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import { formatStamp, type Json, parseStamp } from '../../core/plans/plan.ts';
import { cardText } from '../../core/text/card-text.ts';
import { verbatim } from '../../core/text/parts.ts';
import type { IncidentParts } from '../parts.ts';

/** The run that has written a record reads it back, so it stays as it is for this long. */
const READ_BACK_MS = toMs(MINUTE);
/** Monitoring takes up to this long to drop a destroyed guest from its alerts. */
const ALERTS_FOLLOW_MS = toMs(5 * MINUTE);

type StoredSilence = Omit<Silence, 'until'> & { readonly until?: string };

/** Returns the ends of the past events that people have closed by hand. What has happened again since stays open. */
export function newsOfClosings(
  open: readonly Incident[],
  exceptions: readonly Exception[],
  { clock, nameOf }: IncidentParts,
): News[] {
  return exceptions.flatMap(({ closes, alerts = [], since = 0, by = '', reason }) => {
    const members = open.filter(({ id }) => id === closes).flatMap(openMembers);
    return alerts.flatMap((key) => {
      const news = members.filter(({ incident }) => incident === key);
      if (!news[0] || !isAboutPastEvent({ news }) || news.some(({ at = 0 }) => toMs(at) > since)) return [];
      const says = cardText`Closed by ${nameOf(by)}${reason && verbatim(`: ${reason}`)}`;
      return closingNews(news[0], 'by-hand', says, toSeconds(clock.now()));
    });
  });
}

/** Deletes the records that have closed their alert and those of guests that are gone, and notes which problems have ended. */
export async function endSpentSilences(parts: IncidentParts): Promise<void> {
  const { store, clock } = parts;
  for (const { shelf, key, value: stored, run, at: since } of await store.keptRecords(SILENCE_RECORDS)) {
    if (!isReadableSilence(stored)) continue;
    const silence = stored as unknown as StoredSilence;
    const isOver = (await isGuestGone(silence, since, parts)) || (await hasClosed(silence, since, parts));
    const value = (isOver ? null : await withEnds(silence, since, parts)) as Json;
    if (isDeepStrictEqual(value, stored)) continue;
    const body = { shelf, key, value };
    // The record keeps its time, which says what its author can have seen.
    await store.writeRecord({ ...body, run, at: since }, [
      { at: clock.now(), id: run, kind: 'book', who: 'bot', body },
    ]);
  }
}

async function hasClosed({ until: _, ...silence }: StoredSilence, since: number, parts: IncidentParts) {
  if (!silence.closes || parts.clock.now() - since < READ_BACK_MS) return false;
  const alert = await parts.store.incident(silence.closes);
  if (alert?.state !== 'open') return true;
  return newsOfClosings([alert], [{ ...silence, source: 'silence', since }], parts).length === 0;
}

/** A silence that has ended with its problem stays as an expired record, by which a return of the problem is known. */
async function withEnds(silence: StoredSilence, since: number, parts: IncidentParts): Promise<StoredSilence> {
  const { store, clock } = parts;
  const now = clock.now();
  if (!silence.accepted?.some(isOngoing) || now - since < READ_BACK_MS) return silence;
  const accepted = await Promise.all(silence.accepted.map((state) => followProblem(state, parts)));
  if (!endsWithItsProblem({ accepted }) || !accepted.every(isSpent)) return { ...silence, accepted };
  // What the absence of a node has caused outlasts it.
  const open = allowsAbsentNode(silence) ? await store.incidents({ cluster: silence.cluster, states: ['open'] }) : [];
  const hasAftermath = open.some(
    (alert) => alert.heldFor && problemsOfAlert(alert, []).some(({ needs }) => needs.includes(silence.node)),
  );
  const end = now + (hasAftermath ? toMs(REPLICATION_RESUMES_WITHIN) : 0);
  return { ...silence, accepted, until: formatStamp(Math.min(end, silence.until ? parseStamp(silence.until) : end)) };
}

async function followProblem(state: AcceptedState, { store, clock }: IncidentParts): Promise<AcceptedState> {
  if (!state.alert || !isOngoing(state)) return state;
  const alert = await store.incident(state.alert);
  if (!alert) return { ...state, lasted: 0 };
  const isOwn = ({ incident, phase }: News) => incident === state.key && phase !== 'ends';
  const members = alert.state === 'open' ? openMembers(alert).filter(isOwn) : [];
  if (members.length > 0) {
    // Guests share an alert, as about missing backups, and each leaves it by itself.
    const isOfGuests = problemsOfAlert({ news: members }, []).some(({ isOfGuest, vmid }) => isOfGuest && vmid);
    if (!isOfGuests || state.declared !== 'once' || state.alwaysTold || state.isOrderly !== undefined) return state;
    const guests = state.guests.filter(({ vmid }) => namesGuest(members, vmid));
    if (guests.length > 0 || state.guests.length === 0) return { ...state, guests };
  }
  return { ...state, lasted: lengthOfProblem(state.key, alert, clock.now()) };
}

const namesGuest = (members: readonly News[], vmid: number): boolean =>
  members
    .flatMap((news) => [...guestsWithProblem(news), ...(news.facts?.exempt ?? [])])
    .some((guest) => guest.vmid === vmid);

/**
 * Proxmox gives a free vmid to the next guest, which must not inherit a silence. But the alerts about the old guest end
 * first, or they would be posted as still open.
 */
async function isGuestGone({ cluster, vmid }: StoredSilence, since: number, parts: IncidentParts): Promise<boolean> {
  const { lastSeen, marks, store, clock } = parts;
  const seen = vmid && lastSeen?.(cluster);
  if (!seen) return false;
  const isListed = marks?.(cluster, vmid) !== undefined;
  const destroyedAt = Math.max(0, ...(seen.destroyedAt ?? []).map((times) => toMs(times[vmid] ?? 0)));
  if (destroyedAt <= since && !(seen.seesAllGuests && !isListed && toMs(seen.at) > since)) return false;
  if (isListed && clock.now() - destroyedAt > ALERTS_FOLLOW_MS) return true;
  const open = await store.incidents({ cluster, states: ['open'] });
  return !open.some((alert) => (!isListed || alert.openedAt <= destroyedAt) && namesGuest(openMembers(alert), vmid));
}
