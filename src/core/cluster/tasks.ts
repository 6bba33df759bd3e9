import { taskSucceeded, type Upid } from '../pve/upid.ts';

/** Something that Proxmox did or does, whoever asked for it. */
export interface ProxmoxTask extends Upid {
  readonly upid: string;
  /** How it ended, in Proxmox's words. It is undefined while the task runs. */
  readonly exit?: string | undefined;
  /** When it ended, in epoch seconds. */
  readonly end?: number | undefined;
}

/** Both times are epoch seconds, and include tasks that began exactly then. */
export interface TaskFilter {
  readonly since: number;
  readonly until?: number | undefined;
  readonly vmid?: number | undefined;
  /** Proxmox may then leave out the tasks that succeeded. */
  readonly failed?: boolean | undefined;
  /** Proxmox looks for it anywhere in the id of the task's user or token. */
  readonly user?: string | undefined;
  /** So many of the newest matches are left out. */
  readonly skip?: number | undefined;
  /** The answer then has `keptSince`, which costs one or two more reads. */
  readonly checksReach?: true;
}

export interface NodeTasks {
  readonly tasks: readonly ProxmoxTask[];
  /** The node has more. Those that began before this time, in epoch seconds, were not all read. */
  readonly cutAt?: number | undefined;
  /** The node may have forgotten the tasks before this time, which lies within the period. */
  readonly keptSince?: number | undefined;
}

/** The lines are as Proxmox has them, so they may hold secrets. */
export interface TaskWithLog extends ProxmoxTask {
  readonly lines: readonly string[];
  /** It says why lines are missing. */
  readonly gap?: string | undefined;
}

/** This line stands in a long log where its middle was not read. */
export const UNREAD_LINES = '[…]';

/**
 * A task names its guest as `103`, `ct:103`, `103-0` or `103@local`. One that hands a disk to another guest names both:
 * `103-mp0>104-mp1`.
 */
export function vmidsOfTask({ id }: Pick<Upid, 'id'>): readonly number[] {
  const found = /^(?:ct:|vm:)?(\d{3,9})(?:-\d+|@.*)?$/.exec(id) ?? /^(\d{3,9})-\w+>(\d{3,9})-\w+$/.exec(id);
  return found?.slice(1).map(Number) ?? [];
}

/** Of two guests, it is the one that gives the disk. */
export const vmidOfTask = (task: Pick<Upid, 'id'>): number | undefined => vmidsOfTask(task)[0];

/** From such a task on, the number is free, and a guest that has it is another one. */
export const hasDestroyedGuest = ({ type, exit }: Pick<ProxmoxTask, 'type' | 'exit'>): boolean =>
  (type === 'vzdestroy' || type === 'qmdestroy') && exit !== undefined && taskSucceeded(exit);
