import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';

/** What `zfs send` has left on the volumes of a simulator. `sender.ts` writes it, and the node program reports it. */

export interface SentSnapshot {
  readonly guid: string;
  /** Epoch seconds. */
  readonly at: number;
}

export interface SentVolume {
  readonly volume: SimulatedVolume;
  readonly node: string;
  readonly dataset: string;
  /** It tells this data set from a later one of its name. */
  readonly id: string;
  /** The newest comes first. */
  snapshots: readonly SentSnapshot[];
  /** Root holds a later snapshot, so no receive can roll it back. */
  isHeld?: boolean;
}

const allOf = cachePerObject((_: World): SentVolume[] => []);

export const addSentVolume = (world: World, sent: SentVolume): void => void allOf(world).push(sent);

/** A copy outside every storage has no volume that Proxmox could delete. */
export const sentVolumesOf = (world: World): SentVolume[] =>
  allOf(world).filter(({ dataset, volume }) => dataset !== datasetOfVolume(volume) || world.volumes.includes(volume));

/** The pool of a ZFS storage has the storage's name. */
export const datasetOfVolume = ({ storage, volid }: SimulatedVolume): string =>
  `${storage}/${volid.replace(/.*[:/]/, '')}`;
