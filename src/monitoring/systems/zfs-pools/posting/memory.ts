import type { PoolDisk, PoolDiskRole } from '../disks.ts';
import type { DiskLabelsByNode } from '../serial-and-bay.ts';

/** Describes what is kept for the alerts about pools. Keys are `node/pool`, and times are epoch seconds. */

export interface ZfsMemory {
  /** The pools that are not healthy. */
  unwell: Record<string, UnhealthyPool>;
  /** By key and disk name, the role of each disk that holds no data. A mail does not say it. */
  roles: Record<string, Record<string, PoolDiskRole>>;
  /** The number of data errors that was posted. It is 0 where only a mail reported them. */
  damaged: Record<string, number>;
  /** By node, the pools it listed. */
  pools: Record<string, string[]>;
  /** The pools whose full status is to be read. */
  ask: string[];
  labels: DiskLabelsByNode;
}

export interface UnhealthyPool {
  health: string;
  scan: string;
  disks: MailedDisk[];
  /** How many data disks it had when its tree was last read. */
  width?: number;
  /** When the list called it ONLINE. Since then its tree is awaited. */
  onlineAt?: number;
  /** What was last posted about it. */
  told?: PostedPoolAlert;
}

/** `mailedAt` is when a mail reported the disk, as long as no poll has confirmed it. */
export type MailedDisk = PoolDisk & { readonly mailedAt?: number };

export interface PostedPoolAlert {
  /** Severity, title, next step and parts in one text. The alert is posted again when that changes. */
  readonly gist: string;
  readonly health?: string;
  /** Labels of disks and the time of a resilver, each of which is posted once. */
  readonly details: readonly string[];
  /** The alert names no disk yet. */
  readonly isNameless?: boolean;
  /** How often the alert was posted without the name of a disk. */
  readonly unnamed?: number;
  /** The parts that turned out to be behind such an alert, and so are nothing new. */
  readonly meant?: readonly string[];
  readonly wasDegraded?: boolean;
}

export function splitPoolKey(key: string): { readonly node: string; readonly name: string } {
  const slash = key.indexOf('/');
  return { node: key.slice(0, slash), name: key.slice(slash + 1) };
}

/**
 * Returns the entry of a pool, and adds one if there is none. `updatePoolAlert` forgets it again if nothing is wrong.
 */
export function trackUnhealthyPool({ unwell }: ZfsMemory, key: string): UnhealthyPool {
  unwell[key] ??= { health: 'ONLINE', scan: '', disks: [] };
  return unwell[key];
}

export function requestPoolStatus(memory: ZfsMemory, key: string): void {
  if (!memory.ask.includes(key)) memory.ask.push(key);
}

/** ZED may know a pool by its number alone. */
export const isPoolGuid = (name: string): boolean => /^0x[0-9a-f]+$/i.test(name);
