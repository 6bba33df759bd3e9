import type { Incident } from '../../core/alerts/incident.ts';
import { allUnknown, type Outcome, outcomeId, type ShownOutcome } from '../../core/alerts/outcome.ts';
import { MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import { openMembers } from '../grouping/members.ts';
import type { IncidentParts } from '../parts.ts';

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

function trustedOutcomes(parts: IncidentParts, cluster: string): readonly Outcome[] {
  const { config, isSilent, outcomes } = parts;
  // A replay has only the answers of one event.
  if (!outcomes) return [];
  if (!config.clusters[cluster]?.watch.enabled) return allUnknown('monitoring is switched off');
  if (isSilent?.(cluster)) return allUnknown('the cluster does not answer');
  const judged = outcomes(cluster);
  if (!judged) return allUnknown('monitoring has not checked them yet');
  return isOutdated(parts, cluster, judged.checkedAt) ? allUnknown('monitoring has no recent answer') : judged.all;
}

const isOutdated = ({ clock, config }: IncidentParts, cluster: string, checkedAt: number): boolean =>
  toSeconds(clock.now()) - checkedAt > Math.max(LIST_VALID_FOR, 2 * (config.clusters[cluster]?.watch.resources ?? 0));

/** Whether the next poll will most likely renew the outcomes, as after the bot has stood still. */
export function awaitsOutcomes(parts: IncidentParts, cluster: string): boolean {
  const judged = parts.outcomes?.(cluster);
  return judged !== undefined && !parts.isSilent?.(cluster) && isOutdated(parts, cluster, judged.checkedAt);
}
