import { closingNews, isAboutPastEvent } from '../../core/alerts/closing.ts';
import type { Exception } from '../../core/alerts/exceptions.ts';
import { type Incident, SILENCE_RECORDS, type Silence } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import { cardText } from '../../core/text/card-text.ts';
import { quoted } from '../../core/text/parts.ts';
import type { IncidentParts } from '../parts.ts';

/** The run that has written a record reads it back, so one that closes an alert is kept this long. */
const CLOSING_KEPT_MS = toMs(MINUTE);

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
      const says = cardText`Closed by ${nameOf(by)}${reason && quoted(`: ${reason}`)}`;
      return closingNews(news[0], 'by-hand', says, toSeconds(clock.now()));
    });
  });
}

/** Deletes the records that have closed their alert, and the silences of guests that are gone. */
export async function deleteSpentSilences(parts: IncidentParts): Promise<void> {
  const { store, clock } = parts;
  for (const { shelf, key, value, run, at: since } of await store.keptRecords(SILENCE_RECORDS)) {
    const silence = {
      ...(value as Pick<Silence, 'id' | 'cluster' | 'vmid' | 'alerts' | 'closes' | 'reason' | 'by'>),
      source: 'silence',
      since,
    } as const;
    if (!isGuestGone(silence, since, parts) && !(await hasClosed(silence, since, parts))) continue;
    const [at, body] = [clock.now(), { shelf, key, value: null }];
    await store.writeRecord({ ...body, run, at }, [{ at, id: run, kind: 'book', who: 'bot', body }]);
  }
}

async function hasClosed(silence: Exception, since: number, parts: IncidentParts): Promise<boolean> {
  if (!silence.closes || parts.clock.now() - since < CLOSING_KEPT_MS) return false;
  const alert = await parts.store.incident(silence.closes);
  return alert?.state !== 'open' || newsOfClosings([alert], [silence], parts).length === 0;
}

/** Proxmox gives a free vmid to the next guest, which must not inherit a silence. */
function isGuestGone({ cluster, vmid }: Silence, since: number, { lastSeen, marks }: IncidentParts): boolean {
  const seen = vmid && lastSeen?.(cluster);
  if (!seen) return false;
  if (seen.seesAllGuests && !marks?.(cluster, vmid) && toMs(seen.at) > since) return true;
  return seen.destroyedAt?.some((times) => toMs(times[vmid] ?? 0) > since) ?? false;
}
