import type { News } from '../../../../core/news.ts';
import type { PoolDisk, Role } from '../pools/disks.ts';
import type { Labels } from '../pools/labels.ts';

/** What is kept for the alerts about pools. Keys are `node/pool`, times epoch seconds. */

export interface ZfsMemory {
  /** Only pools that are not well. */
  unwell?: Record<string, UnwellPool>;
  /** By name, what the disks are for that hold no data. A mail does not say it. */
  roles?: Record<string, Record<string, Role>>;
  /** The number of data errors that was posted; 0 where only a mail told of them. */
  damaged?: Record<string, number>;
  /** By node, the pools it listed. */
  pools?: Record<string, string[]>;
  /** Pools whose state in full is to be read. */
  ask?: string[];
  labels?: Labels;
}

export interface UnwellPool {
  health: string;
  scan: string;
  disks: MailedDisk[];
  /** How many data disks it had when its tree was last read. */
  width?: number;
  /** The list said ONLINE then, and the tree is awaited. */
  onlineAt?: number;
  told?: Told;
}

/** `mailedAt`: a mail said so then, and no poll has confirmed it. */
export type MailedDisk = PoolDisk & { readonly mailedAt?: number };

export interface Told {
  /** Severity, title, next step and parts: it is posted again when one of them changes. */
  readonly gist: string;
  readonly health?: string;
  /** Labels of disks and the time of a resilver, each of which is posted once. */
  readonly details: readonly string[];
  /** No disk was named yet. */
  readonly isNameless?: boolean;
  /** How often that has happened. */
  readonly unnamed?: number;
  /** The parts that turned out to be behind such an alert, and so are nothing new. */
  readonly meant?: readonly string[];
  readonly wasDegraded?: boolean;
}

export type Kept = Required<ZfsMemory>;
export type Untold = Omit<News, 'cluster' | 'at'>;

/** How earlier versions kept the pools whose alert is open. */
interface Earlier {
  readonly bad?: Record<string, string>;
  readonly disks?: Record<string, string[]>;
  readonly mailed?: Record<string, number>;
}

export function kept(before: ZfsMemory & Earlier): Kept {
  const { unwell = {}, roles = {}, damaged = {}, pools = {}, ask = [], labels = {} } = before;
  for (const [key, health] of Object.entries(before.bad ?? {})) {
    const mailedAt = before.mailed?.[key];
    const disks = (before.disks?.[key] ?? []).map((path) => ({ path, state: 'FAULTED', mailedAt }));
    const told = { gist: '', details: [], isNameless: true, wasDegraded: true };
    // A mail alone was noted as DEGRADED, also that of a cache disk.
    unwell[key] = { health: mailedAt !== undefined && disks.length > 0 ? 'ONLINE' : health, scan: '', disks, told };
  }
  return { unwell, roles, damaged, pools, ask, labels };
}

export function split(key: string): { readonly node: string; readonly name: string } {
  const at = key.indexOf('/');
  return { node: key.slice(0, at), name: key.slice(at + 1) };
}

/** `posted` forgets it again if nothing is wrong with it. */
export function poolOf({ unwell }: Kept, key: string): UnwellPool {
  unwell[key] ??= { health: 'ONLINE', scan: '', disks: [] };
  return unwell[key];
}

export function askAbout(memory: Kept, key: string): void {
  if (!memory.ask.includes(key)) memory.ask.push(key);
}

/** ZED may know a pool by its number alone. */
export const isNumbered = (name: string): boolean => /^0x[0-9a-f]+$/i.test(name);
