import { lstatSync, type PathLike, type Stats } from 'node:fs';

/**
 * Only root can give a file away, so the owners of simulated files are kept here. An owner belongs to the inode, and so
 * survives a rename.
 */

export interface SimulatedOwner {
  readonly uid: number;
  readonly gid: number;
  /** The path of a restored copy that keeps this owner. Other copies belong to root. */
  readonly ofCopy?: string;
}

const owners = new Map<string, SimulatedOwner>();

/** A new file may get the number of a deleted one. */
const inodeOf = ({ dev, ino, birthtimeMs }: Stats): string => `${dev} ${ino} ${birthtimeMs}`;

export const assignedOwnerOf = (stat: Stats): SimulatedOwner | undefined => owners.get(inodeOf(stat));

export function assignOwner(path: PathLike, owner: SimulatedOwner): void {
  owners.set(inodeOf(lstatSync(path)), owner);
}

export function copyAssignedOwner(source: Stats, target: PathLike): void {
  const owner = assignedOwnerOf(source);
  if (owner) assignOwner(target, owner);
}
