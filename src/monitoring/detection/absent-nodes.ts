import type { DetectorWorld } from '../../core/alerts/news.ts';
import type { ReadingsByNode } from './readings.ts';

/**
 * Decides for all detectors what the last reading of an absent node means. Such a node may stay off for weeks.
 *
 * - A fault that only absent nodes had is their own. Nobody has seen it fixed, so its alert stays open.
 * - A fault that a living node had too is judged by the living nodes alone, and ends when they see the repair.
 * - The reading opens no alert, also when its node is back. Only that node's next answer does.
 */

/** It is asked about a node, or about something else that needs nodes, such as the link between two. */
export type IsAbsent = (witness: string) => boolean;

/** A node that is back counts as absent until it has renewed these readings, which are marked for that. */
export function absenceIn(world: DetectorWorld, ...readings: ReadingsByNode<unknown>[]): IsAbsent {
  const isOff = (node: string) => world.nodes[node]?.online === false;
  for (const [node, { good }] of readings.flatMap((byNode) => Object.entries(byNode)))
    if (good && isOff(node)) good.wasAbsent = true;
  return (node) => isOff(node) || readings.some((byNode) => byNode[node]?.good?.wasAbsent);
}

/** Says whose reading counts for a fault, and so who must see it fixed. `affected` are all that have had the fault. */
export function whoCounts(affected: readonly string[], isAbsent: IsAbsent): (witness: string) => boolean {
  const isTheirOwn = affected.every(isAbsent);
  return (witness) => !isAbsent(witness) || (isTheirOwn && affected.includes(witness));
}

/** Whether a living witness had the fault `before`, and only absent ones have it `now`. */
export const isRepairSeen = (before: readonly string[], now: readonly string[], isAbsent: IsAbsent): boolean =>
  !before.every(isAbsent) && now.every(isAbsent);

/** Ends the title of an alert that was resolved without these nodes. */
export const notCheckedOn = (nodes: readonly string[]): string =>
  nodes.length > 0 ? ` (not checked on ${[...new Set(nodes)].join(', ')})` : '';
