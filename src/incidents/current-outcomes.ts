import type { Incident } from '../core/alerts/incident.ts';
import { allUnknown, type Outcome, outcomeId, type ShownOutcome } from '../core/alerts/outcome.ts';
import { MINUTE, toSeconds } from '../core/basics/time-units.ts';
import { openMembers } from './grouping.ts';
import type { IncidentParts } from './parts.ts';

/** An older list of the guests proves nothing about now, unless the config has it read more seldom. */
const LIST_VALID_FOR = 10 * MINUTE;

export const alertKeyOf = (outcome: Outcome): string => outcome.alertKey ?? `outcome/${outcomeId(outcome)}`;

/** Returns the outcomes of a cluster as far as they can be trusted. Each bad one names the alert in `open` that covers it. */
export function currentOutcomes(parts: IncidentParts, cluster: string, open: readonly Incident[]): ShownOutcome[] {
  const alerts = new Map(open.flatMap((alert) => openMembers(alert).map(({ incident }) => [incident, alert.id])));
  return trustedOutcomes(parts, cluster).map((outcome) => {
    if (outcome.state !== 'bad') return outcome;
    const keys = [alertKeyOf(outcome), ...(outcome.alsoCoveredBy ?? [])];
    return { ...outcome, alert: keys.map((key) => alerts.get(key)).find(Boolean) };
  });
}

function trustedOutcomes({ clock, config, isSilent, outcomes }: IncidentParts, cluster: string): readonly Outcome[] {
  // A replay has only the answers of one event.
  if (!outcomes) return [];
  const watch = config.clusters[cluster]?.watch;
  if (!watch?.enabled) return allUnknown('monitoring is switched off');
  if (isSilent?.(cluster)) return allUnknown('the cluster does not answer');
  const judged = outcomes(cluster);
  if (!judged) return allUnknown('monitoring has not checked them yet');
  const isRecent = toSeconds(clock.now()) - judged.listedAt <= Math.max(LIST_VALID_FOR, 2 * watch.resources);
  return isRecent ? judged.all : allUnknown('monitoring has no recent answer');
}
