import { needsNoBackupJob } from '../../core/alerts/accepted.ts';
import type { Exception } from '../../core/alerts/exception-record.ts';
import type { News } from '../../core/alerts/news.ts';
import { describeMissingJobs } from '../../monitoring/conditions/backup-coverage.ts';

/**
 * All guests without a backup job share one alert, and its detector knows nothing of silences. This moves the exempt
 * guests into the facts, and back when their exception has ended. It returns undefined if nothing changes, or if all
 * are exempt: the alert is then held back as a whole.
 */
export function withoutExemptGuests(
  news: News,
  exceptions: readonly Exception[],
  exists: (vmid: number) => boolean = () => true,
): News | undefined {
  const { kind, guests: named = [], facts = {} } = news;
  if (kind !== 'backup-not-covered') return undefined;
  // A destroyed guest loses its exception before the detector drops it.
  const all = [...named, ...(facts.exempt ?? []).filter(({ vmid }) => exists(vmid))];
  const { guests, exempt } = Object.groupBy(all, (one) => (needsNoBackupJob(exceptions, one) ? 'exempt' : 'guests'));
  if (!guests || (guests.length === named.length && guests.every((guest) => named.includes(guest)))) return undefined;
  return {
    ...news,
    ...describeMissingJobs(guests, !facts.noJobToJoin),
    guests,
    // Earlier news would bring the exempt guests back into the details, and the alert into their channels.
    facts: { ...facts, count: guests.length, exempt, instead: [kind] },
  };
}
