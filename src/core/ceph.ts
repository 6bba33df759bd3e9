import { DAY } from './time-units.ts';

/** The longest time for which one `ceph noout` may be set. */
export const MAX_NOOUT_SECONDS = DAY;

/** The status of Ceph, as far as it matters when a node is switched off. */
export interface CephSummary {
  /** All copies of all data exist. */
  readonly whole: boolean;
  /** The nodes whose monitors are in the quorum now. */
  readonly agreeing: readonly string[];
  /** The number of all monitors. */
  readonly monitors: number;
  /** The nodes that have OSDs. */
  readonly disksOn: readonly string[];
  readonly pools: readonly CephPool[];
  readonly noout?: boolean;
  /**
   * The number of OSDs that are down and still in. Their data is copied elsewhere unless noout is set. It is undefined
   * if Ceph did not say.
   */
  readonly disksDown?: number;
}

export interface CephPool {
  readonly name: string;
  /** The number of copies, or of the parts of an erasure code. */
  readonly size: number;
  /** With fewer copies than this the pool stops, and so do the guests on it. */
  readonly needed: number;
  /** No node has more than one copy. */
  readonly spread: boolean;
}
