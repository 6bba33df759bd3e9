import { DAY, HOUR, MINUTE } from '../../core/basics/time-units.ts';

/**
 * Guests are judged hourly, and sooner after a change. A guest that may not come back, a weak one, is judged every five
 * minutes for an hour, while somebody is likely to work on it.
 */

/** A little under five minutes, so that the jitter of the polls does not make it ten. */
export const SOON = 5 * MINUTE - 15;

/** What has changed since the last check. */
export interface SeenChanges {
  /** HA's guests or the replication jobs. */
  hasSetUpChanged: boolean;
  hasConfigChanged: boolean;
  /** The guests that Bascule has changed. It is undefined if it has changed nothing. */
  byBot: readonly number[] | undefined;
}

export const noChanges = (): SeenChanges => ({ hasSetUpChanged: false, hasConfigChanged: false, byBot: undefined });

export interface SurvivalState {
  readonly changes: SeenChanges;
  readonly hasLastCheckFailed: boolean;
  /** A node is away or in maintenance, or has only just returned. */
  readonly isUnsettled: boolean;
  /** Seconds since every verdict was last replaced. */
  readonly ageOfVerdicts: number;
  readonly hasWeakGuests: boolean;
  /** A guest has turned weak, or was worked on, within the last hour. */
  readonly isEager: boolean;
  /** A finding waits for the second check that confirms it. */
  readonly isUnconfirmed: boolean;
}

/** Returns the seconds that must have passed since the last check. */
export function pauseBeforeCheck(state: SurvivalState): number {
  const { changes, hasWeakGuests, isUnsettled } = state;
  if (state.hasLastCheckFailed) return SOON;
  if (isUnsettled && state.ageOfVerdicts >= DAY) return SOON;
  // Until a day has passed, such a check could only find that a guest was mended.
  if (isUnsettled && !hasWeakGuests) return Number.POSITIVE_INFINITY;
  if (changes.byBot) return 0;
  // The change may be some minutes old when it is read.
  if (changes.hasConfigChanged && !isUnsettled) return MINUTE;
  if (state.isUnconfirmed || (hasWeakGuests && state.isEager)) return SOON;
  return changes.hasSetUpChanged && !isUnsettled ? SOON : HOUR;
}
