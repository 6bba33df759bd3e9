import type { Disk, DiskSnapshot } from '../disks/index.ts';
import type { GuestConfig } from './guest.ts';

/** A volume, or the source of a bind mount. */
export type Files = Pick<Disk, 'name' | 'volume' | 'live' | 'change' | 'version' | 'scratch'>;

/** A path of a container: on which volume of this node, and where there. Paths are bytes. */
export interface Place {
  readonly vmid: number;
  readonly config: GuestConfig | undefined;
  readonly path: string;
  /** The mount point inside, empty for `/`. */
  readonly point: string;
  readonly relative: string;
  readonly dataset: string;
  readonly storage: string | undefined;
  readonly disk: Files;
  /** Of its line in the config. */
  readonly settings: Readonly<Record<string, string>>;
  /** In a bind mount: its key, and its source on the node. */
  readonly bind?: string;
  readonly source?: string;
  /** Those that the program sees, oldest first. */
  readonly snapshots: readonly DiskSnapshot[];
  readonly isFirstOfItsName: boolean;
}
