import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { type ClusterHistory, currentRun, type GuestHistory, mayBeTwins } from '../../../core/twins/history.ts';
import { findStaleTwin } from '../../../core/twins/stale.ts';

/** Finds the guests whose twin runs in another cluster, so that no alert advises to restore, start or back them up here. */

export interface GuestWithNamesake {
  readonly vmid: number;
  readonly guest: Readonly<GuestHistory>;
  /** Those that have its MAC address. */
  readonly twins: readonly { readonly guest: Readonly<GuestHistory> }[];
}

export function findRunningTwins(
  namesakes: readonly GuestWithNamesake[],
  readOthers: () => readonly Pick<ClusterHistory, 'guests'>[],
): DetectorWorld['runningTwins'] {
  const others = namesakes.some(({ guest }) => isKnownOnlyByName(guest)) ? readOthers() : [];
  const found = namesakes.flatMap(({ vmid, guest, twins }) => {
    const copies = isKnownOnlyByName(guest)
      ? others.flatMap(({ guests }) => guests[vmid] ?? []).filter((other) => mayBeTwins(guest, other, true))
      : twins.map((twin) => twin.guest);
    const running = copies.filter(currentRun);
    if (running.length === 0) return [];
    return [[vmid, { isStaleHere: running.some((twin) => findStaleTwin(guest, twin) === 'here') }] as const];
  });
  return found.length > 0 ? Object.fromEntries(found) : undefined;
}

/** The config of a guest is read only while it runs beside a namesake, and this one had stopped by then. */
const isKnownOnlyByName = (guest: Readonly<GuestHistory>): boolean =>
  !guest.network && !currentRun(guest) && guest.runs.length > 0;
