import type { SimulatedDisk } from '../disks/index.ts';
import type { DiskSnapshot } from '../disks/snapshots.ts';
import type { LocalGuestConfig } from './guest.ts';

/** The files of a volume, or of the source of a bind mount. */
export type PlaceFiles = Pick<SimulatedDisk, 'name' | 'volume' | 'live' | 'change' | 'version' | 'scratch'>;

/** A place says on which data set of this node a path of a container lies, and where on it. Paths are bytes. */
export interface PathPlace {
  readonly vmid: number;
  readonly config: LocalGuestConfig | undefined;
  readonly path: string;
  /** The mount point inside the container, and '' for `/`. */
  readonly point: string;
  readonly relative: string;
  readonly dataset: string;
  readonly storage: string | undefined;
  readonly disk: PlaceFiles;
  /** The settings of the mount point's line in the config. */
  readonly settings: Readonly<Record<string, string>>;
  /** A path in a bind mount has the mount's key (`mp0`), and its source on the node. */
  readonly bind?: string;
  readonly source?: string;
  /** The snapshots that the program sees, oldest first. */
  readonly snapshots: readonly DiskSnapshot[];
  /** Only a volume that is not on ZFS has it. `dataset` is then its volid. */
  readonly storageType?: string;
}
