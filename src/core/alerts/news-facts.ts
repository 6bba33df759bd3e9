import type { EndangeredCopy } from '../ha/endangered-copy.ts';

/** The facts that code decides by. They are stored with alerts. All times are epoch seconds. */

export interface GuestName {
  readonly vmid: number;
  readonly type?: 'lxc' | 'qemu';
  readonly name?: string;
  readonly sid?: string;
}

export interface GuestWithoutBackupJob extends GuestName {
  /** The guest is in no enabled job, but in this disabled one. Proxmox counts that as covered (PVE 9.2). */
  readonly disabledJob?: string;
}

export interface ObservedGuestChange extends GuestName {
  /** A `short-lived` guest was destroyed before it was ever listed, and a `discarded` one before it was finished. */
  readonly what: 'created' | 'destroyed' | 'short-lived' | 'discarded';
  /** The Proxmox user, with the token. Where several made clones at the same time, it was one of these. */
  readonly users: readonly string[];
  readonly tags?: readonly string[];
  readonly pool?: string;
}

/** How much of a guest's latest data was lost. */
export interface DataLoss {
  /** It says in words what the guest was started from, such as `shared storage ceph`. */
  readonly basis: string;
  readonly lastSync?: number;
  /** The time of the backup from which the bot has restored the guest, beside its old disks. */
  readonly backupAt?: number;
  /** Another sync was due before the guest went down, and it is unknown whether that one finished. */
  readonly orNewer?: boolean;
  readonly lastAlive?: number;
  /** The least and the most seconds that were lost. `[0, 0]` means none, and null means unknown. */
  readonly seconds: readonly [number, number] | null;
  /** The guest does not run from that copy yet, and would lose this if somebody started it there. */
  readonly isForecast?: true;
  /** The most seconds that were lost if the node ran on without a network. From outside, that looks like a power cut. */
  readonly ifCutOff?: number;
  /** The loss of each disk, if they differ. */
  readonly disks?: readonly {
    readonly disk: string;
    readonly basis: string;
    readonly seconds: readonly [number, number] | null;
  }[];
}

type FailureFacts = { error?: string; reason?: string; storage?: string };

type OutageFacts = {
  state?: string;
  cause?: string;
  fencedAt?: number;
  /** The kinds of earlier news that these retract, as when an unreachable node turns out to be rebooting. */
  instead?: readonly string[];
  /** The replication jobs that overwrite lost changes once that node returns. */
  rescue?: readonly { job: string; returns: string }[];
};

type NodeFacts = OutageFacts & {
  up?: number;
  /** Its last answer from the other side of a split. Until then its guests ran, whatever this side made of it. */
  ranUntil?: number;
  /** The node had rejoined by then. It is set where that is before the end of its alert. */
  backBy?: number;
  /** The guests that HA does not start elsewhere. It is `true` where the news' own guests are meant. */
  stillDown?: readonly GuestName[] | true;
  recovered?: readonly (GuestName & { to: string; dataLoss?: DataLoss; upAt?: number; isRestored?: true })[];
  movedStopped?: readonly GuestName[];
  soonOff?: boolean;
  /** An alert about the cleanup takes over. */
  followed?: boolean;
  removed?: boolean;
};

type HaFacts = OutageFacts & {
  by?: string;
  byHand?: boolean;
  /** The guest was down for at most this many seconds. */
  downtime?: number;
  /** The node failed while it was not monitored, at an unknown time after `startedAt`. */
  isFoundLate?: boolean;
  /** The first errors of the guest's last start. */
  error?: string;
  /** `failback` is only the guest's setting. `movesBack` says that HA will act on it. */
  failback?: boolean;
  movesBack?: boolean;
  /** The nodes to which the guest was sent in turn, if there were several or it has failed. */
  tried?: readonly string[];
  memory?: { node: string; used: number; total: number };
  oldCopies?: readonly EndangeredCopy[];
  /** These two have schemas of their own, beside their readers. */
  kept?: unknown;
  missingDisks?: unknown;
};

type BackupFacts = FailureFacts & {
  server?: string;
  datastore?: string;
  /** What people call a job whose id Proxmox has generated. */
  jobName?: string;
  /** The mode that the run was asked for, unless that was `snapshot`. */
  backupMode?: string;
  /** The storages on which backups are too old. */
  oldOn?: readonly string[];
  /** The same for each guest. Alerts of earlier releases lack it. */
  oldBackups?: readonly { vmid: number; storage: string; isSwappedOut?: boolean }[];
  /** The vmids of the guests whose twin has newer data. A backup of these would be taken for the newest. */
  staleTwins?: readonly number[];
  /** What a backup server did, as `Sync`, and to what. */
  work?: { task: string; target: string };
  /** The backups that a verification has found damaged. */
  snapshots?: readonly string[];
  /** The run wrote to a datastore that has lost chunks, so its backups do not count yet. */
  isUnproven?: boolean;
  unfinished?: boolean;
  /** The guests of the job that its run never came to, and that its log does not name. */
  notReached?: readonly number[];
  logIncomplete?: boolean;
  noJobToJoin?: boolean;
  /** These guests have no job either, but the alert leaves them out while they have an exception. */
  exempt?: readonly GuestWithoutBackupJob[];
  remarks?: readonly { words: string; guests: readonly string[] }[];
};

type SystemFacts = FailureFacts & {
  system?: string;
  subject?: string;
  nature?: string;
  commands?: readonly string[];
  nodes?: readonly string[];
  pool?: string;
  percent?: number;
  everywhere?: boolean;
  isDamaged?: boolean;
  dataErrors?: number;
  /** Only a bond has this. It says that one node alone has lost a leg. */
  local?: boolean;
  /** The unit whose restart may help, or `true` if it is not known which. */
  restart?: string | boolean;
  allBack?: boolean;
  overSsh?: boolean;
};

/** Whether HA resets a node that is up and has no quorum. It is also `may` where the state of HA is unknown. */
export type HaReset = 'will' | 'may' | 'no';

export interface FactsByTopic {
  ha: HaFacts;
  node: NodeFacts;
  quorum: {
    link?: number;
    between?: readonly string[];
    missingNodes?: readonly string[];
    haReset?: HaReset;
    lowered?: number;
    /** The nodes of all sides of a split. */
    splitNodes?: readonly string[];
  };
  backup: BackupFacts;
  datastore: BackupFacts;
  replication: FailureFacts & { rootCause?: string; target?: string; lastSync?: number; copyTime?: string };
  storage: SystemFacts & { server?: string };
  system: SystemFacts;
  guest: SystemFacts & NodeFacts;
  other: FailureFacts & { count?: number; disk?: string; change?: ObservedGuestChange };
}

type AllOf<U> = (U extends unknown ? (one: U) => void : never) extends (all: infer I) => void ? I : never;

/** A person closed it, its subject left the config, its cluster is not monitored, or its detector lost its memory. */
export type ClosedFor = 'by-hand' | 'removed' | 'unmonitored' | 'forgotten';

type CommonFacts = {
  /** The replication jobs that have changed their direction do not run. */
  isDisabled?: true;
  closedFor?: ClosedFor;
  /** Monitoring cannot tell whether the problem lasts, so a person closes it. */
  readonly isUncheckable?: true;
  /** An unfinished receive that the bot cannot end, that a run is ending, or that is gone without a known reason. */
  readonly receive?: 'unrecognised' | 'ending' | 'vanished';
  /** The problem was already there when monitoring first looked at the cluster. */
  isFromBefore?: boolean;
  /** The ids of the bad outcomes that it tells, because no detector's alert did. */
  outcomes?: readonly string[];
};

/** The facts that news of any kind may have. */
export interface NewsFacts extends Readonly<AllOf<FactsByTopic[keyof FactsByTopic]> & CommonFacts> {}
