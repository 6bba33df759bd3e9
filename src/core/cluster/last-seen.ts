import type { BackupServerFacts } from '../backups/backup-server-report.ts';
import type { RemoteStorage } from '../backups/backups.ts';
import type { Guest, GuestType, Node } from './cluster.ts';
import type { GuestTraffic } from './guest-traffic.ts';

/** A cluster as monitoring last saw it. It is for finding guests and for cards: no check of a plan rests on it. */
export interface LastSeenCluster {
  readonly name: string;
  /** When its guests were last listed, in epoch seconds. */
  readonly at: number;
  readonly guests: readonly LastSeenGuest[];
  /** Whether the token’s rights prove that a guest which is not listed does not exist. */
  readonly seesAllGuests?: boolean;
  /** When each vmid last became free, in epoch seconds: once by the list of guests, and once by the tasks. */
  readonly destroyedAt?: readonly Readonly<Record<number, number>>[];
  readonly nodes: readonly Pick<Node, 'name' | 'online'>[];
  readonly usesHa?: boolean;
  /** The last successful run of each replication job, in epoch seconds. */
  readonly replicas: readonly { readonly vmid: number; readonly target: string; readonly at: number }[];
  /** The ids of the jobs whose last copy is from before an overwrite of their guest. `replicas` lacks them. */
  readonly jobsOfReplacedDisks?: readonly string[];
  /** The guests of unreachable nodes that are known to have a disk outside shared storage. */
  readonly strandedWithLocalDisks?: readonly number[];
  readonly storages: readonly LastSeenStorage[];
  readonly datastores?: readonly { readonly server: string; readonly datastore: string }[];
  /** How many packages waited on a node, and when they were counted. A node that never had any is missing. */
  readonly updates: readonly { readonly node: string; readonly count: number; readonly at: number }[];
}

export interface LastSeenStorage {
  readonly id: string;
  /** A shared storage has none. */
  readonly node?: string | undefined;
  /** This and `total` are bytes. */
  readonly used: number;
  readonly total: number;
  /** When it was last measured, in epoch seconds. */
  readonly at: number;
}

/** The part of it that one person may see. */
export interface VisibleLastSeen extends LastSeenCluster {
  /** Finds a guest by vmid or name, or throws Failed. */
  findGuest(wanted: string, type?: GuestType): LastSeenGuest;
}

export interface LastSeenGuest extends Guest {
  /** Its last successful backup, in epoch seconds. */
  readonly backupAt?: number;
  /** Whether it ran when its node last reported, or began to shut down. It is undefined if that was never seen. */
  readonly wasRunning?: boolean;
  /** The node that is away, and had the guest when it went. HA may have moved its config since. */
  readonly downWith?: string;
  /** Its place in the start order of its node, if it has one and monitoring reads its config. */
  readonly startup?: number;
  /** In lower case. They are known only on a site with several clusters, once its config has been read. */
  readonly macs?: readonly string[];
}

/** What commands may ask monitoring about a cluster, without waiting for that cluster. */
export interface ClusterMemories {
  /** It is undefined if the cluster's guests were never listed. */
  readonly lastSeen: (cluster: string) => LastSeenCluster | undefined;
  /** Whether the latest poll got no answer from any node. */
  readonly isSilent: (cluster: string) => boolean;
  /** The rates of the guests that ran during the last two polls. */
  readonly traffic?: (cluster: string) => readonly GuestTraffic[];
  readonly remoteStorages?: (cluster: string) => readonly RemoteStorage[] | undefined;
  readonly backupServers?: (cluster: string) => BackupServerFacts | undefined;
}
