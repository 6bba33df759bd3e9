import type { Incident, Silence } from '../../core/alerts/incident.ts';
import { recurringReason } from './mutes.ts';
import { type PlannedDowntime, plannedReason } from './planned-downtime.ts';
import { silencedReason } from './silences.ts';

/** People have announced this trouble. */
export type Excuses = { readonly silences: readonly Silence[]; readonly downtimes: readonly PlannedDowntime[] };
export const NO_EXCUSES: Excuses = { silences: [], downtimes: [] };

/** Returns the first reason why an alert is listed, but not posted. */
export function findHold(incident: Incident, isOld: boolean, { silences, downtimes }: Excuses, at: number) {
  const holds = [
    { heldFor: 'existing', held: isOld ? 'existed when monitoring started' : undefined },
    { heldFor: 'planned', held: plannedReason(incident, downtimes, at) },
    { heldFor: 'silenced', held: silencedReason(incident, silences) },
    { heldFor: 'recurring', held: recurringReason(incident, at) },
  ] as const;
  return holds.find(({ held }) => held) ?? { heldFor: undefined, held: undefined };
}
