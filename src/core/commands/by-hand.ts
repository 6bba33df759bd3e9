import type { BackupJob, ReplicationJob } from '../cluster/cluster.ts';
import type { GuestType } from '../cluster/guests.ts';
import type { HaSetup } from '../ha/ha.ts';
import type { SetAside } from '../store/set-aside.ts';

/** How a person does what a command does, where the bot cannot. */
export type ByHand = LinesToType | PlaceInProxmox;

export interface LinesToType {
  /** It is an order without a full stop: `disable replication 103-0`. */
  readonly does: string;
  /** Where the lines are typed, as root: the name of a node, or words such as `any node that is up`. */
  readonly on: string;
  /** What the bot would have checked, and the person now has to. It is a whole sentence. */
  readonly caution?: string;
  /** They are the same on Proxmox VE 8 and 9, or were chosen by what the cluster has. */
  readonly lines: readonly string[];
}

/** For work that takes choices, or where a line could be outdated and do harm by the time it is pasted. */
export interface PlaceInProxmox {
  readonly does: string;
  /** The way through Proxmox's web page: `Datacenter → Backup`. */
  readonly inProxmox: string;
}

export interface ByHandGuest {
  readonly vmid: number;
  readonly type?: GuestType;
  readonly node?: string;
  readonly isNodeUp?: boolean;
  readonly pool?: string;
  /** Its node is down, and it is known to have a disk outside shared storage. */
  readonly hasLocalDisks?: boolean;
}

/** What is known of the cluster. Anything may be missing, since lines are needed most while Proxmox does not answer. */
export interface ByHandFacts {
  /** The guest that the option `vmid` or `job` names. */
  readonly guest?: ByHandGuest;
  readonly replicationJobs?: readonly ReplicationJob[];
  readonly backupJobs?: readonly Pick<
    BackupJob,
    'enabled' | 'storage' | 'all' | 'exclude' | 'pool' | 'vmids' | 'node'
  >[];
  readonly nodeCount?: number;
  readonly haSetup?: HaSetup;
  /** The configs that were set aside for a restore, each with the node that keeps its disks. The newest comes first. */
  readonly setAside?: readonly Pick<SetAside, 'vmid' | 'node' | 'digest' | 'volumes'>[];
}
