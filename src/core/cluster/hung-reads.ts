import { z } from 'zod';
import { MINUTE } from '../basics/time-units.ts';
import type { Log } from '../log.ts';
import type { NodeAnswer, NodeQuestions } from '../systems/systems.ts';

/**
 * A node's pvedaemon has three workers, which also serve every login and change. A read that waits for a disk or a
 * storage keeps its worker after the timeout, so the bot remembers such reads and does not send their like again.
 */

/** The bot's reads never hold more workers of a node than this. */
export const MAX_HELD_WORKERS = 2;
/** A timeout that nothing explains mentions nobody for this long. */
export const QUIET_FOR = 45 * MINUTE;

/** It is stored. Times are epoch seconds. */
export const HungRead = z.object({
  node: z.string(),
  /** What it waits for: `zfs`, `lvm`, `disks`, `smart`, `journal`, `storages`, or `storage/` and an id. */
  subject: z.string(),
  path: z.string(),
  query: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
  /** When the first and the last try were sent. */
  since: z.number(),
  at: z.number(),
  /** The node's last reported uptime before that. */
  uptime: z.number().optional(),
  /** How many workers it may hold: one for each try since they were last known to be free. */
  workers: z.number(),
  /** The node answered nothing else either, so the line may be at fault. It is unknown until the read has ended. */
  wasCutOff: z.boolean().optional(),
  /** The node program has seen a worker wait since. */
  wasHeld: z.boolean().optional(),
  /** pvestatd has stopped reporting its storage since. */
  wasAway: z.boolean().optional(),
  /** No node program could tell whether its worker waits, so that was measured. */
  isMeasured: z.boolean().optional(),
});
export type HungRead = z.output<typeof HungRead>;

interface NodePrograms {
  has(node: string): boolean;
  systemFacts(node: string, questions: NodeQuestions): Promise<Readonly<Record<string, NodeAnswer>>>;
}

export interface WorkerGateParts {
  readonly store: {
    setting(name: string): Promise<string | undefined>;
    saveSetting(name: string, value: string): Promise<void>;
  };
  /** Other bots read the same cluster, so what is stored may change at any time. */
  readonly isShared: boolean;
  readonly nodes: NodePrograms | undefined;
  readonly log: Log;
}

export interface WorkerGateControl {
  /** Without this, hung reads are forgotten with the process, and no node program is asked about them. */
  attach(parts: WorkerGateParts): void;
  /** Looks for signs of recovery, and returns the reads that still hang. */
  review(): Promise<readonly HungRead[]>;
  /**
   * A person asks for another try, which is made if the node can spare a worker. `isConfirmed` is their word that the
   * hang is over. It returns what hung on the node before, and what still does.
   */
  recheck(node: string, isConfirmed: boolean): Promise<Record<'before' | 'after', readonly HungRead[]>>;
}

export const storageOfSubject = (subject: string): string | undefined => /^storage\/(.+)$/.exec(subject)?.[1];

export const heldWorkers = (reads: readonly HungRead[], node: string): number =>
  reads.reduce((sum, read) => sum + (read.node === node ? read.workers : 0), 0);

const WORDS: Readonly<Record<string, { readonly name: string; readonly check: string }>> = {
  zfs: { name: 'ZFS', check: 'zpool list' },
  lvm: { name: 'LVM', check: 'lvs' },
  disks: { name: 'the list of disks', check: 'lsblk && pvs && zpool list' },
  smart: { name: 'SMART', check: 'pgrep -a smartctl' },
  journal: { name: 'the system log', check: 'pgrep -a journalctl' },
};

/** `check` is a line for the node's shell that shows whether it still hangs. */
export function describeSubject(subject: string): { readonly name: string; readonly check: string } {
  const id = storageOfSubject(subject);
  if (id !== undefined) return { name: `storage ${id}`, check: `pvesm list ${id}` };
  return WORDS[subject] ?? { name: 'a storage', check: 'pvesm status' };
}
