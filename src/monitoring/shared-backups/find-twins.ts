import type { Guest } from '../../core/cluster/guests.ts';
import type { LastSeenGuest } from '../../core/cluster/last-seen.ts';
import { isSameNode } from '../../core/systems/zfs-copies.ts';
import {
  currentRun,
  type GuestHistory,
  haveCommonMac,
  lastRestoreOf,
  mayBeTwins,
  type NetworkMarks,
} from '../../core/twins/history.ts';
import { findStaleGuest } from '../../core/twins/stale.ts';
import type { Twin, TwinQuestion } from '../../core/twins/twin.ts';

/** Decides for a plan whether the guest that another cluster has under the same number is a twin, and whether it runs. */

export interface Namesake {
  readonly cluster: string;
  readonly lastSeen: Pick<LastSeenGuest, 'type' | 'name' | 'node' | 'status' | 'wasRunning'>;
  readonly history: Readonly<GuestHistory> | undefined;
  /** What its node says now. It is undefined if that does not answer. */
  readonly now:
    | (Pick<Guest, 'node' | 'status'> & Pick<Twin, 'diskKeys'> & { readonly network: NetworkMarks })
    | undefined;
  readonly sharesBackups: boolean;
  readonly isAccepted: boolean;
}

/** Monitoring has read a config since this start, so its cluster need not be asked. */
export function isKnownStranger({ network }: TwinQuestion, history: Readonly<GuestHistory> | undefined): boolean {
  if (!history?.network || !currentRun(history)) return false;
  return !haveCommonMac(network.macs, history.network.macs);
}

/** `at` is the present, in epoch seconds. */
export function judgeNamesake(
  guest: TwinQuestion,
  own: Readonly<GuestHistory> | undefined,
  { cluster, lastSeen, history, now, sharesBackups, isAccepted }: Namesake,
  at: number,
): Twin | undefined {
  const network = now?.network ?? history?.network;
  if (!mayBeTwins(guest, { ...lastSeen, network }, sharesBackups)) return undefined;
  const { connectedMacs } = guest.network;
  return {
    cluster,
    node: (now ?? lastSeen).node,
    state: now ? stateNow(now) : stateLastSeen(lastSeen, history),
    isConnected: haveCommonMac(connectedMacs, network?.connectedMacs ?? connectedMacs),
    stale: own && history && !isAccepted ? findStaleGuest(own, history, at) : undefined,
    diskKeys: now?.diskKeys,
    lastRestore: findLastRestore(own, history),
    isAccepted,
  };
}

function findLastRestore(...twins: readonly (Readonly<GuestHistory> | undefined)[]): Twin['lastRestore'] {
  const [here = 0, there = 0] = twins.map((twin) => twin && lastRestoreOf(twin));
  if (here === there) return undefined;
  const [later, other] = here > there ? twins : twins.toReversed();
  const isStandby = later && hasDataOfCopy(later, other);
  return { of: here > there ? 'here' : 'there', at: Math.max(here, there), ...(isStandby && { isStandby }) };
}

/** Only `recover` records the start of a standby. Otherwise its arrival has passed for a restore. */
function hasDataOfCopy(twin: Readonly<GuestHistory>, other: Readonly<GuestHistory> | undefined): boolean {
  if (twin.restoredAt !== undefined) return twin.restoredAt === twin.tookOverAt;
  return other?.standbys?.some((standby) => isSameNode(standby, twin)) ?? false;
}

const stateNow = ({ status }: Pick<Guest, 'status'>) => (status === 'stopped' ? 'stopped' : 'runs');

function stateLastSeen({ status, wasRunning }: Namesake['lastSeen'], history: Namesake['history']) {
  const hasRun = history?.isUnseen || (wasRunning ?? status !== 'stopped');
  return hasRun ? 'ran-when-last-seen' : 'stopped-when-last-seen';
}
