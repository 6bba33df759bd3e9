import type { GuestType } from '../cluster/guests.ts';
import type { NetworkMarks } from './history.ts';
import type { StaleTwin } from './stale.ts';

/** A guest of this cluster, or one that a plan would make. */
export interface TwinQuestion {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  readonly network: NetworkMarks;
}

/** The copy of a guest in another cluster. It is for deciding: the asker may not be allowed to see that cluster. */
export interface Twin {
  readonly cluster: string;
  readonly node: string;
  /** With the last two, its node or cluster does not answer. */
  readonly state: 'runs' | 'stopped' | 'ran-when-last-seen' | 'stopped-when-last-seen';
  /** Both have a card with the same MAC address plugged in, or that cannot be ruled out. */
  readonly isConnected: boolean;
  /** Which of the two has the older data. It is undefined where that is unknown, and for an accepted pair. */
  readonly stale: StaleTwin | undefined;
  /** The later of the two restores, in epoch seconds. Their data has diverged since the backup, or a standby's copy. */
  readonly lastRestore?: { readonly of: StaleTwin; readonly at: number; readonly isStandby?: true } | undefined;
  /** Those of its attached disks. They are undefined if it does not answer. */
  readonly diskKeys?: readonly string[] | undefined;
  /** Somebody has said that both may run. */
  readonly isAccepted: boolean;
}

export const mayTwinRun = ({ state }: Twin): boolean => state === 'runs' || state === 'ran-when-last-seen';

/**
 * Returns the twin beside which the guest is stale. A verdict ends when the guest runs alone, which monitoring may not have
 * seen yet.
 */
export function findNewerTwin(twins: readonly Twin[], isRunning: boolean): Twin | undefined {
  if (isRunning && twins.every(({ state }) => state !== 'runs')) return undefined;
  return twins.find(({ stale }) => stale === 'here');
}

/** Whether it would be a second copy on the network if the guest ran here too. */
export const wouldRunTwice = (twin: Twin): boolean => mayTwinRun(twin) && twin.isConnected && !twin.isAccepted;
