import type { GuestType } from '../../../src/core/plan.ts';

/** What people type as root on a node to start the guest of a node that is off. One source for refusals and the recovery plan. */

export interface Moved {
  readonly vmid: number;
  readonly type: GuestType;
  /** The node that is off. */
  readonly from: string;
  /** The node on which it is typed. */
  readonly to: string;
  /** Ids of its replication jobs that are not disabled. */
  readonly jobs: readonly string[];
}

export const folderOf = (node: string, type: GuestType): string =>
  `/etc/pve/nodes/${node}/${type === 'lxc' ? 'lxc' : 'qemu-server'}`;

export const toolOf = (type: GuestType): string => (type === 'lxc' ? 'pct' : 'qm');

/** Prints the node and ends the line when it is a member again: then its guests run there. */
export const notAMember = (node: string): string => `! pvecm nodes | grep ' ${node}$'`;

/**
 * Each only when the one before it worked. Replication is disabled first: the job turns round with the guest and would
 * overwrite the newer disks of the old node about a minute after that returns (run on PVE 9.2).
 */
export function linesToStart({ vmid, type, from, to, jobs }: Moved): readonly string[] {
  return [
    notAMember(from),
    ...jobs.map((id) => `pvesh set /cluster/replication/${id} --disable 1`),
    `mv ${folderOf(from, type)}/${vmid}.conf ${folderOf(to, type)}/`,
    `${toolOf(type)} start ${vmid}`,
  ];
}

/** HA moves only the configuration: it goes to where the disks are. HA looks every 10 s whether it is disabled. */
export function moveInHa({ type, vmid }: Pick<Moved, 'type' | 'vmid'>, to: string): readonly string[] {
  const set = `ha-manager set ${type === 'lxc' ? 'ct' : 'vm'}:${vmid} --state`;
  return [
    `${set} disabled`,
    'sleep 30',
    `mv ${folderOf('*', type)}/${vmid}.conf ${folderOf(to, type)}/`,
    `${set} started`,
  ];
}

export interface Restored extends Moved {
  /** Storage of its backups, and the one for its disks. */
  readonly backups: string;
  readonly storage: string;
}

/**
 * As a new guest, so that it can be tried again. Only then its old configuration is taken from the node that is off, which
 * therefore does not start it a second time when it returns.
 */
export function linesToRestore({ vmid, type, from, to, jobs, backups, storage }: Restored): readonly string[] {
  return [
    notAMember(from),
    `NEW=$(pvesh get /cluster/nextid)`,
    `FILE=$(pvesm list ${backups} --vmid ${vmid} | tail -n 1 | cut -d ' ' -f 1)`,
    `${type === 'lxc' ? 'pct restore $NEW $FILE' : 'qmrestore $FILE $NEW'} --storage ${storage}`,
    ...linesToStart({ vmid, type, from, to, jobs }).slice(1, -1),
    `${toolOf(type)} start $NEW`,
  ];
}

/** As they are typed: a shell waits for the rest after `&&`, and goes on only when what stands before it worked. */
export const asTyped = (lines: readonly string[]): readonly string[] =>
  lines.map((line, n) => `${n === 0 ? '' : '  '}${line}${n === lines.length - 1 ? '' : ' &&'}`);
