import { MINUTE } from '../../../core/basics/time-units.ts';
import {
  type ClusterHistory,
  currentRun,
  type GuestHistory,
  haveCommonMac,
  lastRestoreOf,
} from '../../../core/twins/history.ts';
import { findStaleTwin, lastRanAloneAt } from '../../../core/twins/stale.ts';
import type { RunningPair } from './news.ts';

/** Decides whether two twins both run, and which of their clusters reports that. Times are epoch seconds. */

export interface TwinInCluster {
  readonly cluster: string;
  readonly history: Pick<ClusterHistory, 'since' | 'listedAt' | 'reported'>;
  readonly guest: Readonly<GuestHistory>;
}

/** Returns the pair if the cluster `here` has to report it. Exactly one of the two does, so that people are paged once. */
export function judgePair(vmid: number, here: TwinInCluster, there: TwinInCluster): RunningPair | undefined {
  const isReportedBy = (one: TwinInCluster, other: TwinInCluster) =>
    one.history.reported[other.cluster]?.includes(vmid);
  const [run, otherRun] = [here.guest.runs.at(-1), there.guest.runs.at(-1)];
  if (!run || !otherRun || !mayRun(here) || !mayRun(there)) return undefined;
  if (!haveCommonMac(connectedMacs(here), connectedMacs(there))) return undefined;
  const at = Math.max(here.history.listedAt, there.history.listedAt);
  const stale = findStaleTwin(here.guest, there.guest, at);
  if (!isReportedBy(here, there)) {
    if (isReportedBy(there, here) || !isSeenRunningAt(here, otherRun.from) || !isSeenRunningAt(there, run.from))
      return undefined;
    // The alert belongs where something has to be shut down.
    const isLater = run.from === otherRun.from ? here.cluster < there.cluster : run.from > otherRun.from;
    if (stale ? stale === 'there' : !isLater) return undefined;
  }
  const { type, name } = here.guest;
  const timesOf = ({ guest }: TwinInCluster, other: TwinInCluster) => ({
    restoredAt: lastRestoreOf(guest),
    aloneAt: lastRanAloneAt(guest, other.guest, at),
  });
  return {
    guest: { vmid, type, name },
    otherCluster: there.cluster,
    otherNode: there.guest.node,
    stale,
    times: { here: timesOf(here, there), there: timesOf(there, here) },
    wasFoundRunning: Math.max(run.from, otherRun.from) < Math.max(here.history.since, there.history.since),
    isUnseen: here.guest.isUnseen === true || there.guest.isUnseen === true,
  };
}

const mayRun = ({ guest }: TwinInCluster): boolean => currentRun(guest) !== undefined || guest.isUnseen === true;

const connectedMacs = ({ guest }: TwinInCluster) => guest.network?.connectedMacs ?? [];

/** After a planned switch, the list of the cluster that was left shows its guest running for some more seconds. */
const isSeenRunningAt = ({ guest, history }: TwinInCluster, at: number): boolean =>
  currentRun(guest) !== undefined && history.listedAt >= at && !isReadBeforeStart(guest);

const isReadBeforeStart = (guest: Readonly<GuestHistory>): boolean =>
  (guest.network?.readAt ?? 0) < (currentRun(guest)?.seenAt ?? 0);

/**
 * A running guest with a namesake is read once for each start. Only beside a twin that runs is it read again, since a
 * cable can be plugged in or pulled without a start.
 */
export function needsConfig(guest: Readonly<GuestHistory>, twins: readonly Readonly<GuestHistory>[], at: number) {
  if (!currentRun(guest)) return false;
  if (!guest.network || isReadBeforeStart(guest)) return true;
  if (!twins.some(currentRun)) return false;
  const { macs, connectedMacs, readAt } = guest.network;
  return Math.abs(at - readAt) >= (connectedMacs.length < macs.length ? MINUTE : 10 * MINUTE);
}
