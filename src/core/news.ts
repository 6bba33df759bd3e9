import type { Offer } from './card.ts';
import type { Curves } from './picture.ts';
import type { Json } from './plan.ts';
import type { Severity } from './severity.ts';
import type { SystemReport, SystemSettings } from './systems.ts';
import type { Site } from './where.ts';

/**
 * What was seen from outside, when, and through whom: one answer (or none) of one call. The same shape as a recorded
 * timeline, so that replaying one runs the very code that watches.
 */
export interface Observation {
  readonly cluster: string;
  /** Epoch seconds by the bot's clock. */
  readonly at: number;
  /** The node that was asked; `pbs:<name>` for a PBS. */
  readonly via: string;
  /** With its query: `/nodes/ovh1/tasks?typefilter=vzdump`. */
  readonly endpoint: string;
  /** 0: no TCP connection. 595 to 599: the asked node could not reach the other one. */
  readonly status: number;
  /** The answer's `data`, foreign and unchecked; undefined when there was no JSON. */
  readonly data?: unknown;
  readonly error?: string;
  /** IANA name of the zone that mails write their times in, where that is known. */
  readonly zone?: string;
}

export type { Severity };

/** Released names: people have them in `alerts:` and in silences. */
export const NEWS_KINDS = [
  'ha-failover',
  'ha-failover-failed',
  'ha-failback',
  'failover-cleanup',
  'planned-migration',
  'service-relocated-after-start-failure',
  'service-error',
  'ha-move-failing',
  'recovery-stalled',
  'fencing-stalled',
  'node-lost',
  'node-back',
  'node-unreachable-brief',
  'node-reboot',
  'node-shutdown',
  'node-maintenance',
  'node-back-from-maintenance',
  'node-fencing-started',
  'node-fenced',
  'ha-disarmed',
  'ha-armed',
  'ha-master-changed',
  'quorum-lost',
  'quorum-restored',
  'qdevice-lost',
  'qdevice-back',
  'votes-unexpected',
  'votes-expected',
  'link-down',
  'link-up',
  'backup-succeeded',
  'backup-succeeded-with-warnings',
  'backup-partial',
  'backup-failed',
  'backup-aborted',
  'backup-node-died',
  'backup-not-covered',
  'backup-covered',
  'backup-too-old',
  'backup-recent',
  'backup-hangs',
  'backup-verify-failed',
  'backup-verify-finished',
  'backup-sync-failed',
  'backup-sync-finished',
  'datastore-gc-finished',
  'datastore-gc-failed',
  'datastore-prune-finished',
  'datastore-prune-failed',
  'replication-failed',
  'replication-recovered',
  'replication-overdue',
  'replication-never-run',
  'replication-followup-of-failover',
  'replication-job-created',
  'replication-job-removed',
  'replication-direction-switched',
  'storage-full',
  'storage-offline',
  'storage-ok',
  'disk-full',
  'disk-ok',
  'drive-trouble',
  'drive-ok',
  'zfs-degraded',
  'zfs-ok',
  'ceph-health',
  'ceph-ok',
  'san-trouble',
  'san-ok',
  'network-trouble',
  'network-ok',
  'vpn-trouble',
  'vpn-ok',
  'share-trouble',
  'share-ok',
  'kubernetes-trouble',
  'kubernetes-ok',
  'host-trouble',
  'host-ok',
  'host-back',
  'system-backup-missing',
  'system-backup-ok',
  'site-down',
  'site-ok',
  'copy-stale',
  'copy-ok',
  'certificate-expiring',
  'certificate-ok',
  'updates-available',
  'system-mail',
  'test',
  'ct-created',
  'guest-down',
  'guest-up',
  'guest-restarted',
  'guest-locked',
  'guest-runs-twice',
  'guest-service-failed',
  'guest-service-ok',
  'guest-out-of-memory',
  'cluster-blind',
  'cluster-seen',
  'unparseable-notification',
] as const;
export type NewsKind = (typeof NEWS_KINDS)[number];

export interface GuestName {
  readonly vmid: number;
  readonly type?: 'lxc' | 'qemu';
  readonly name?: string;
  readonly sid?: string;
}

/** Seconds of data that a guest lost: between a and b; null: unknown; [0, 0]: none. */
export interface DataLoss {
  readonly basis: string;
  readonly lastSync?: number;
  /** Another sync was due before the guest died, and nobody saw whether it was done. */
  readonly orNewer?: boolean;
  readonly lastAlive?: number;
  readonly seconds: readonly [number, number] | null;
  /** When not all of its disks fared alike: each with its own. */
  readonly disks?: readonly {
    readonly disk: string;
    readonly basis: string;
    readonly seconds: readonly [number, number] | null;
  }[];
}

export type Culprit = 'script' | 'node' | 'guest' | 'storage';

/** One thing that happened, or changed its state. Pure data; also one line of `bascule replay --json`. */
export interface News {
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly cluster: string;
  /** What it is about; news of one `incident` become one thread: `node/ovh2`, `replication/103-0`, `backup/<job>`. */
  readonly incident: string;
  /**
   * opens or goes on: the incident is open. ends: it is over. note: worth a line (in the digest), never an incident
   * of its own.
   */
  readonly phase: 'opens' | 'goes-on' | 'ends' | 'note';
  /** It ends without proof that the thing is well: that was removed, switched off or went out of sight. */
  readonly unseen?: true;
  /** The things that are wrong, by names that do not change: `osd.3`. People are notified of one that is new. */
  readonly parts?: readonly string[];
  /** What has the same cause shares a card and notifies once: `pool/ovh1/rpool`. */
  readonly cause?: string;
  /** The keys of the alerts that would explain it, if one is open: `guest/104` for a site of that guest. */
  readonly explainedBy?: readonly string[];
  /** Of a failed backup: whose fault its errors are, as far as they say it. */
  readonly blames?: readonly Culprit[];
  readonly guest?: GuestName;
  readonly guests?: readonly (GuestName & {
    readonly result?: string;
    readonly error?: string;
    /** Its backup is there, but was not made without a warning. */
    readonly warned?: true;
    readonly seconds?: number;
    readonly bytes?: number | null;
    readonly archive?: string | null;
  })[];
  readonly from?: string;
  readonly to?: string;
  readonly node?: string;
  /** Every node that it concerns, where those are more than `node`. */
  readonly nodes?: readonly string[];
  /** Epoch seconds, as true as can be known. */
  readonly at?: number;
  readonly startedAt?: number;
  readonly endedAt?: number;
  readonly dataLoss?: DataLoss;
  readonly jobId?: string | null;
  /** One or a few short lines for people, the decisive fact first. */
  readonly text: string;
  /** Buttons that help. */
  readonly offers?: readonly Offer[];
  readonly picture?: Curves;
  /** Whatever else is known: `cause`, `failCount`, `fencedAt`, `reason`, `percent` …; top level in `replay --json`. */
  readonly facts?: { readonly [name: string]: Json };
}

/**
 * One part of the watch: a step from what it remembers and an observation to what it remembers now and what is new, with
 * no clock and no wire. `memory` is its own to change: plain JSON that lives in the store, so that a restart neither
 * repeats nor loses news.
 */
export interface Detector<M extends object = object> {
  readonly name: string;
  /** What it remembers before it has seen anything. */
  readonly blank: M;
  /** Whether that endpoint is for it. */
  wants(endpoint: string): boolean;
  /** Sees also the answers of a node without quorum, which report a frozen past. */
  readonly frozen?: boolean;
  see(memory: M, observation: Observation, world: Readonly<DetectorWorld>): Step<M>;
  /** Time passes without an answer: silence, deadlines. Called at least every 10 s. */
  pass?(memory: M, at: number, world: Readonly<DetectorWorld>): Step<M>;
}

export interface Step<M> {
  readonly memory: M;
  readonly news: readonly News[];
}

/** What watchers may know of each other; filled by those that own it, in their order. */
export interface DetectorWorld {
  readonly cluster: string;
  readonly limits: MonitoringLimits;
  /**
   * By node: online as a node with quorum reports it, the last sign of life (epoch seconds), and how many seconds its clock is
   * behind ours, when it is wrong.
   */
  readonly nodes: Readonly<
    Record<
      string,
      { readonly online: boolean; readonly lastAlive?: number; readonly skew?: number; readonly state?: string }
    >
  >;
  /** By vmid, from /cluster/resources; names are kept when the node that reported them is gone. */
  readonly guests: Readonly<
    Record<
      number,
      GuestName & {
        readonly node: string;
        readonly status: string;
        readonly lock?: string;
        readonly tags: readonly string[];
        readonly pool?: string;
        readonly hastate?: string;
      }
    >
  >;
  /** By node, bytes of its memory as last reported. */
  readonly memory: Readonly<Record<string, { readonly used: number; readonly total: number }>>;
  /** By id, from /cluster/resources. */
  readonly storages: Readonly<Record<string, { readonly shared: boolean }>>;
  /** By job: the last `last_sync` seen while all was well. */
  readonly syncs: Readonly<
    Record<
      string,
      {
        readonly guest: number;
        readonly source?: string;
        readonly target: string;
        readonly lastSync: number;
        readonly at: number;
      }
    >
  >;
  /** Nodes with an open node incident, and since when: others fold their follow-ups into it. */
  readonly trouble: Readonly<Record<string, number>>;
  /**
   * By vmid, in epoch seconds. `ran`: when it was last seen running, unless somebody has stopped it since. `stops`: when a
   * task last began to stop, reboot, move or restore it.
   */
  readonly power: Readonly<Record<'ran' | 'stops', Readonly<Record<number, number>>>>;
  /** Each as it was last judged. */
  readonly systems: readonly SystemReport[];
  /** A storage has one alert for being full and for being away, which ends only when it is neither. */
  storageAlert(id: string): { readonly isFull: boolean; readonly isOffline: boolean };
}

export interface MonitoringLimits {
  /** Fractions; news at `storageFull`, over only below `storageFull - hysteresis`. */
  readonly storageFull: number;
  /** As `storageFull`, for the disks of guests and the root disks of nodes. */
  readonly diskFull: number;
  readonly hysteresis: number;
  /** Percent: the life that a worn SSD has left, and the time that a stalled node waits for its disks. */
  readonly driveWorn: number;
  readonly ioStall: number;
  /** Seconds. */
  readonly backupTooOld: number;
  readonly certificate: number;
  readonly blind: number;
  /** Misses or seconds before a failing replication is an incident. */
  readonly replicationMisses: number;
  readonly replicationSeconds: number;
  /** Seconds between two questions: about what can break any minute, what changes slowly, and what hardly ever does. */
  readonly pace: { readonly systems: number; readonly health: number; readonly slow: number };
  readonly systems: SystemSettings;
  /** Shortens the minutes for which a system’s trouble may pass by itself. */
  readonly systemSeconds?: number;
  readonly sites: readonly Site[];
  /** Nodes that can be asked over SSH. */
  readonly withAgent: readonly string[];
  /** By name, the addresses of machines outside the cluster that hold copies. It is undefined where there is no config. */
  readonly copyHosts?: Readonly<Record<string, string>>;
}

/** What is remembered of a cluster, and the news that came of it and that nobody has taken yet. */
export interface StoredMonitoring {
  /** Epoch milliseconds. */
  readonly at: number;
  /** Plain JSON. */
  readonly memory: object;
  readonly untaken: readonly News[];
}

/** What a webhook said to a process that does not lead, for the one that does. */
export interface Hint {
  /** The same for the same thing said again. */
  readonly key: string;
  readonly observation: Observation;
}

/**
 * What the store does for the watch: each verb is one transaction. News are stored together with the memory they came
 * of, so that a killed process neither loses them nor finds them anew; whoever takes them must bear the same ones twice.
 */
export interface MonitoringRows {
  watchMemory(cluster: string): Promise<StoredMonitoring | undefined>;
  /** (leader) Writes the row whole. */
  saveWatch(cluster: string, stored: StoredMonitoring): Promise<void>;
  /** (leader) Everything untaken was taken. */
  newsTaken(cluster: string): Promise<void>;

  /** known: it waits already. full: `most` do. */
  keepHint(hint: Hint, most: number): Promise<'kept' | 'known' | 'full'>;
  /** The first that came. */
  nextHint(): Promise<Hint | undefined>;
  /** (leader) It was posted. */
  forgetHint(key: string): Promise<void>;
}
