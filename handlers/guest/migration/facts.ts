import type { CardText } from '../../../src/core/chat/card.ts';
import type {
  HaService,
  MigrationObstacles,
  ReplicationJob,
  ReplicationState,
  Volume,
} from '../../../src/core/cluster/cluster.ts';
import type { HaView } from '../../../src/core/ha/ha-moves.ts';
import type { BackupHarm } from '../../backup/losses/harm-by-node.ts';
import type { EmptiedNode } from '../../node/drain/emptied-nodes.ts';
import type { HiddenSnapshot } from '../../snapshot/on-node/zfs-snapshots.ts';
import type { NodeEquipment } from '../placement/equipment.ts';
import type { PlacementVerdict } from '../placement/verdict.ts';

/** These types hold what is read of a cluster before a guest moves, and what that means for each node. */

export interface MigrationFacts extends NodeEquipment {
  readonly emptied: ReadonlyMap<string, EmptiedNode>;
  readonly jobs: readonly ReplicationJob[];
  /** The states of the jobs on the guest's node, or undefined when that node did not answer. */
  readonly states: readonly ReplicationState[] | undefined;
  readonly services: readonly HaService[];
  /** Which nodes are available follows from `nodes`, which plans replace to look ahead. */
  readonly ha: Omit<HaView, 'available'>;
  /** The HA ids of the guests that the asker may see. Other guests are not named. */
  readonly visibleSids: ReadonlySet<string>;
  /** Models of processors by node, where they were asked for. */
  readonly processors: ReadonlyMap<string, string>;
  readonly inSnapshots: readonly Volume[];
  /** They are read only where a live migration would delete them, and undefined where they cannot be seen. */
  readonly outsideSnapshots: readonly OutsideSnapshot[] | undefined;
  /** Bytes by volume id, as the storages list the disks that have no size in the configuration. */
  readonly listedSizes: ReadonlyMap<string, number>;
  /** What Proxmox itself has against a move, or undefined when it did not answer. */
  readonly objections: MigrationObstacles | undefined;
  /** The nodes that would drop the identity that the guest has, or gets by being stopped for the move. */
  readonly tooOld?: readonly string[];
  readonly oldDrives?: readonly OldCloudInitDrive[];
  /** What to do if HA has given up on the guest because its disks are not on its node. */
  readonly ifStranded?: CardText;
  /** It is read only where a node is to be chosen. */
  readonly backupHarm?: BackupHarm;
}

/** A snapshot that Proxmox does not know, on a disk that a live migration may mirror. */
export interface OutsideSnapshot extends HiddenSnapshot {
  /** A timer has made it since the approval, or while a drain has the VM elsewhere. It must not strand the VM. */
  readonly isExpendable: boolean;
}

/** Another node has a volume with the name of the VM's cloud-init drive. */
export interface OldCloudInitDrive {
  readonly node: string;
  readonly storage: string;
  readonly volid: string;
  readonly mayBeRenamed: boolean;
}

export interface MigrationTarget extends PlacementVerdict {
  readonly node: string;
  /** The replication job whose copy is there. */
  readonly replica?: ReplicationJob;
  /** Bytes that have to be copied, beyond what the replica has, and without the disks in `unknownSizes`. */
  readonly copies: number;
  readonly bytesByStorage: ReadonlyMap<string, number>;
  /** A disk that is copied has no fixed size, so `copies` is no upper limit. */
  readonly isOpenEnded: boolean;
  /** Keys of the disks that are copied, and of which nobody can tell how much they hold. */
  readonly unknownSizes: readonly string[];
  /** How bad the node is for its backups; 0 is best. */
  readonly backupHarm: number;
  /** Bytes of memory that are free there. */
  readonly freeMemory: number;
}
