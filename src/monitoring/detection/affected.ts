import type { DetectedTrouble } from './system.ts';

/**
 * One key can cover several things, such as the legs of a bond. Its trouble also ends when the broken one is merely
 * gone from the list, so only a check of each of them proves that it was fixed.
 */

/** By key, every thing that its trouble has been about since it began. */
export type AffectedByKey = Readonly<Record<string, readonly string[]>>;

export interface TroubleWithAffected extends DetectedTrouble {
  /** What must be seen healthy again for it to be resolved. By default these are its nodes. */
  readonly about?: readonly string[];
}

export function accumulateAffected(before: AffectedByKey, troubles: readonly TroubleWithAffected[]): AffectedByKey {
  return Object.fromEntries(
    troubles.map(({ key, nodes = [], about = nodes }) => [key, [...new Set([...(before[key] ?? []), ...about])]]),
  );
}
