import { type ClusterHistory, currentRun, type GuestHistory, mayBeTwins } from '../../../core/twins/history.ts';
import { findStaleGuest } from '../../../core/twins/stale.ts';

/** Finds the guests whose twin runs in another cluster, so that no alert advises to restore, start or back them up here. */

export interface GuestWithNamesake {
  readonly vmid: number;
  readonly guest: Readonly<GuestHistory>;
  /** Those that have its MAC address. */
  readonly twins: readonly TwinIn[];
}

interface TwinIn {
  readonly cluster: string;
  readonly guest: Readonly<GuestHistory>;
}

/** By vmid, the guests whose twin runs. `staleBeside` are the clusters in which that has newer data. */
export type RunningTwins = ReadonlyMap<number, { readonly staleBeside: readonly string[] }>;

/** `at` is in epoch seconds. */
export function findRunningTwins(
  namesakes: readonly GuestWithNamesake[],
  readOthers: () => readonly (Pick<ClusterHistory, 'guests'> & { readonly cluster: string })[],
  at: number,
): RunningTwins {
  const others = namesakes.some(({ guest }) => isKnownOnlyByName(guest)) ? readOthers() : [];
  const found = namesakes.flatMap(({ vmid, guest, twins }) => {
    const byName = others.flatMap(({ cluster, guests: { [vmid]: other } }) =>
      other && mayBeTwins(guest, other, true) ? { cluster, guest: other } : [],
    );
    const running = (isKnownOnlyByName(guest) ? byName : twins).filter((twin) => currentRun(twin.guest));
    const newer = running.filter((twin) => findStaleGuest(guest, twin.guest, at) === 'here');
    return running.length > 0 ? [[vmid, { staleBeside: newer.map(({ cluster }) => cluster) }] as const] : [];
  });
  return new Map(found);
}

/** The config of a guest is read only while it runs beside a namesake, and this one had stopped by then. */
const isKnownOnlyByName = (guest: Readonly<GuestHistory>): boolean =>
  !guest.network && !currentRun(guest) && guest.runs.length > 0;
