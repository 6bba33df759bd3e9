import { SILENCE_RECORDS, type Silence } from '../../core/alerts/incident.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { IncidentParts } from '../parts.ts';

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
