/** Seconds that one `ceph noout` may last. */
export const LONGEST_NOOUT = 86_400;

/** What Ceph says of itself, as far as it matters when a node goes off. */
export interface Ceph {
  /** All copies of all data are there. */
  readonly whole: boolean;
  /** Monitors that agree now, by the names of their nodes, and how many there are. */
  readonly agreeing: readonly string[];
  readonly monitors: number;
  /** Nodes with disks of Ceph. */
  readonly disksOn: readonly string[];
  readonly pools: readonly CephPool[];
  readonly noout?: boolean;
  /** Down and still in: their data are copied elsewhere unless noout is set. Undefined: Ceph did not say. */
  readonly disksDown?: number;
}

export interface CephPool {
  readonly name: string;
  /** Copies, or parts of an erasure code. */
  readonly size: number;
  /** With fewer it stops, and the guests on it with it. */
  readonly needed: number;
  /** At most one copy on each node. */
  readonly spread: boolean;
}
