import type { Outcome } from '../alerts/outcome.ts';
import type { CardText, CommandOffer } from '../chat/card.ts';
import type { ClusterReader, Guest, GuestSetup, Node, Storage } from '../cluster/cluster.ts';

/** Monitoring has every guest judged by survival.ts. This is what it hands to that check, and what it keeps of it. */

export type CheckSurvival = (scene: SurvivalScene) => Promise<SurvivalCheck>;

export interface SurvivalScene {
  readonly reader: ClusterReader;
  /** The settings with which a guest would start. They are undefined if its config cannot be read. */
  setupOf(guest: Guest): Promise<GuestSetup | undefined>;
  readonly last: SurvivalCheck | undefined;
  /** Bascule has changed something, so the storages are listed although their last listing is not a day old. */
  readonly listsAgain: boolean;
  /** Epoch seconds. */
  readonly at: number;
}

/** It is plain JSON. */
export interface SurvivalCheck {
  /** By vmid. A guest of which there is nothing to say has none. */
  readonly verdicts: Readonly<Record<number, SurvivalVerdict>>;
  /** By name, what each node had when it last answered. */
  readonly nodes: Readonly<Record<string, KnownNode>>;
  readonly listing?: StorageListings | undefined;
  /** While it is, HA ignores the guests that it will manage again. */
  readonly isHaDisarmed?: boolean;
}

export interface SurvivalVerdict {
  readonly outcome: Outcome;
  /** HA would take the guest to another node. */
  readonly isUnderHa?: boolean;
  /** What mends a bad outcome. */
  readonly next?: CardText | undefined;
  readonly offers?: readonly CommandOffer[] | undefined;
  /** It neither raises an alert nor ends one: a copy is under way or paused, or HA keeps the guest stopped. */
  readonly isUndecided?: boolean;
  /** The guest's node is away, or its config could not be read. An earlier verdict may stand in. */
  readonly isUnread?: boolean;
}

export interface KnownNode extends Pick<Node, 'cores' | 'memoryTotal' | 'architecture'> {
  readonly storages?: readonly Storage[] | undefined;
  readonly bridges?: readonly string[] | undefined;
}

export interface StorageListings {
  /** Epoch seconds. */
  readonly at: number;
  /** By `node/storage`, whether each volume that was looked for is there. One that was never listed is missing. */
  readonly places: Readonly<Record<string, Readonly<Record<string, boolean>>>>;
  /** Each `node/volid` that was looked for. */
  readonly sought: readonly string[];
  /** By job, its last sync before its target was listed. */
  readonly syncs: Readonly<Record<string, number>>;
}
