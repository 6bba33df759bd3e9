import type { DataLoss, DetectorWorld, GuestName, News } from '../../../core/news.ts';

import type { Disk } from './data-loss.ts';

/** What is remembered of nodes and HA services. Plain JSON; times are epoch seconds. */

export interface NodeMemory {
  /** As its LRM last wrote it, by the node's clock. */
  stamp?: number;
  /** When `stopall` last stopped all its guests, as each shutdown in order does. */
  stoppedAll?: number;
  /** The last sign of life, by ours. */
  alive?: number;
  /** When we saw the stamp move, and when we last looked. */
  movedAt?: number;
  lookedAt?: number;
  /** How far its clock is behind ours, when it is wrong. */
  skew?: number;
  /** active, restart, shutdown, maintenance, disarm; and the first and last time it was seen. */
  mode?: string;
  modeAt?: number;
  /** Online by /cluster/status: now, when told, when last told online. */
  online?: boolean;
  onlineAt?: number;
  lastOnline?: number;
  /** Answers in a row of /cluster/status without it. */
  missed?: number;
  /** node_status of the HA manager, when told, and since when by the manager's clock. */
  state?: string;
  stateAt?: number;
  stateSince?: number;
  /** A person asked it into maintenance. */
  requested?: boolean;
  /** Its own answers: the last one, and the first failure after it. */
  answeredAt?: number;
  refusedAt?: number;
  /** It says itself that it has no quorum: since when. */
  cutSince?: number;
  /** Another node had quorum after that; and then this one still had none. */
  othersQuorate?: boolean;
  cut?: boolean;
  /** Since then it gave no answer at least once: it may have been reset. */
  cutSilent?: boolean;
  backAt?: number;
  /** Its trouble, while a guest is still down whose failover failed, though the node is back. */
  unsolved?: NodeTrouble;
  /** Guests that left for its maintenance, by sid, until they are back. */
  evacuated?: Record<string, GuestName>;
  movedBack?: Record<string, GuestName>;
  open?: NodeTrouble;
}

export interface NodeTrouble {
  kind: 'node-lost' | 'node-reboot' | 'node-shutdown' | 'node-maintenance';
  startedAt: number;
  /** When HA or the cluster gave it up. */
  at?: number;
  /** The milestone last told; nothing is told twice. */
  said?: string;
  confirmed?: boolean;
  wasAway?: boolean;
  /** Nobody saw it away: only its failover was found, when it was up again. */
  isFoundLate?: true;
  /** There again since, but HA has not done with it; and the last sign of life before that, when its guests died. */
  up?: number;
  diedAt?: number;
  fenceSince?: number;
  fencedAt?: number;
  stalledSince?: number;
  cause?: string;
  /** Kinds this one replaces, told once. */
  instead?: News['kind'][];
  /** Running there when it began. */
  guests: GuestName[];
  /** It began before its guests were read. */
  early?: true;
  /** Of those, not managed by HA: nobody starts them elsewhere. */
  stillDown: GuestName[];
  /** Stopped services whose config was moved away: no outage. */
  movedStopped: GuestName[];
  rescue: { job: string; returns: string }[];
  moved: number;
  /** Started elsewhere by a person, where, and what its copy there lacks, and since when it runs. */
  recovered?: (GuestName & { to: string; dataLoss: DataLoss; upAt?: number })[];
  /** Services whose failover failed, and that have not run since. */
  givenUp?: string[];
}

/** What follows from the lost changes that a node has; it outlasts the trouble of the node. */
export interface Aftermath {
  jobs: Record<string, EndangeredJob>;
  /** The texts last told: in the thread of the node, and in the alert of what is left to do. */
  saidKept?: string;
  saidCleanup?: string;
  /** Why a job left without proof that it replicates again. */
  unproven?: string;
}

export interface EndangeredJob {
  vmid: number;
  /** When its guest was seen elsewhere. */
  since: number;
  /** HA was seen to want its guest back on the node. */
  failback?: true;
  disabled?: boolean;
  /** When the alert of the node was over; and whether the job was disabled then, or later. */
  backAt?: number;
  wasLeftDisabled?: true;
  /** Lists of jobs in a row without it. */
  missed?: number;
}

export interface ServiceMemory {
  node: string;
  crm?: string;
  state: string;
  request?: string;
  /** It goes home when its node is back, if a rule prefers that node. */
  failback?: boolean;
  group?: string;
  /** The node that it was on before, until it runs on this one. */
  cameFrom?: string;
  /** A start or a replication did not find its volumes on that node. */
  noDisksOn?: string;
  /** Where its disks were last said to be, as JSON. */
  saidDisks?: string;
  /** Not confirmed running on this node since. */
  starting?: number;
  /** migrate or relocate first seen. */
  leaving?: { at: number; state: string; startFailed: boolean };
  /** Where HA wants it, as the manager last said. */
  target?: string;
  /** Moves in a row that ended where they began. */
  tries?: { count: number; since: number; last: number; told?: true };
  recoverySince?: number;
  stalled?: boolean;
  error?: number;
  /** It is no longer in that state since then, and has not run yet. */
  errorLeftAt?: number;
  move?: Move;
  /** Where a failover took it from. */
  home?: string;
  missed?: number;
}

export interface Move {
  kind: 'failover' | 'planned' | 'failback' | 'relocated' | 'evacuated' | 'back' | 'undecided';
  from: string;
  to: string;
  /** Every node it was sent to, in order. */
  tried: string[];
  startedAt: number;
  /** When the new node was first seen. */
  movedAt: number;
  at?: number;
  fencedAt?: number;
  ordered?: boolean;
  /** HA gave it up; a person has to get the guest to run. */
  failed?: boolean;
  cause?: string;
  dataLoss?: DataLoss;
  /** Of a failover: where its disks lie, and when that was last asked. */
  disks?: Disk[];
  disksAskedAt?: number;
  rescue?: { job: string; returns: string }[];
  live?: boolean;
  by?: string;
  endedAt?: number;
  endedAtTask?: boolean;
}

export interface HaMemory {
  nodes: Record<string, NodeMemory>;
  services: Record<string, ServiceMemory>;
  /**
   * By job: its last good sync, to which node, and when the next run begins or has begun, by the source's clock; kept
   * when a failover turns the job around.
   */
  replicas: Record<string, { guest: number; source?: string; target: string; lastSync: number; due?: number }>;
  /** Jobs as configured: id to guest and target. */
  jobs: Record<string, { guest: number; target: string; disabled?: true }>;
  /** By node. */
  aftermath?: Record<string, Aftermath>;
  /** The HA groups of Proxmox VE 8, as last read. */
  groups?: Record<string, { nofailback: boolean; priorities: Record<string, number> }>;
  groupsAskedAt?: number;
  master?: {
    node: string;
    /** As it last wrote it, by its clock; and by ours. */
    stamp?: number;
    wroteAt?: number;
    movedAt: number;
    lookedAt: number;
    fresh: boolean;
    age: number;
  };
  armed?: string;
  disarm?: { startedAt: number; disarmedAt?: number; mode?: string; said?: string };
  failed: Record<string, string[]>;
  /** The last trusted look at the services. */
  currentAt?: number;
  /** The last quorate answer of anybody. */
  quorateAt?: number;
  /** The first trusted answer after a pause. */
  resumedAt?: number;
}

/** What one step may change and say. */
export interface Saying {
  readonly memory: HaMemory;
  readonly world: Readonly<DetectorWorld>;
  readonly at: number;
  /** The latest time any node wrote in this answer: our own clock may be wrong. */
  readonly clusterNow: number;
  say(news: Omit<News, 'cluster'>): void;
}

/** `ct:103` with its name, as far as known. */
export function guestOf(sid: string, world: Readonly<DetectorWorld>): GuestName {
  const [kind, id] = sid.split(':');
  const vmid = Number(id);
  const called = world.guests[vmid]?.name;
  return { vmid, type: kind === 'vm' ? 'qemu' : 'lxc', ...(called ? { name: called } : {}), sid };
}

/** Seconds since a node's last sign of life, by whichever clock makes it younger: neither can be trusted alone. */
export function ageOf(node: NodeMemory | undefined, { at, clusterNow }: Pick<Saying, 'at' | 'clusterNow'>): number {
  if (node?.alive === undefined) return 0;
  return Math.max(0, Math.min(at, clusterNow) - node.alive);
}
