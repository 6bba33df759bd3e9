import type { Exception } from '../../core/alerts/exceptions.ts';
import { readActiveSilences } from '../../core/alerts/incident.ts';
import type { IncidentParts } from '../parts.ts';

/** Returns the exceptions of a cluster that are in force, from all sources. */
export async function readExceptions(parts: IncidentParts, cluster: string): Promise<readonly Exception[]> {
  const { store, clock } = parts;
  const silences = await readActiveSilences({ entries: (shelf) => store.keptRecords(shelf) }, cluster, clock.now());
  const sources: (readonly Exception[])[] = [
    // Where several cover a problem, the first is named.
    silences.map((silence) => ({ ...silence, source: 'silence' })),
  ];
  return sources.flat();
}
