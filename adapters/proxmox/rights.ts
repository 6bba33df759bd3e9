import type { Privileges } from '../../src/core/command.ts';
import { isOnRequest, looking, type Needing, privilegesFor } from './command-privileges.ts';

/** The roles of the bot in Proxmox, for `bascule setup pve`, which explains them, and for the block that `bascule init` prints. */
export interface Role {
  readonly name: string;
  /** Where it is given. */
  readonly path: string;
  readonly privileges: readonly string[];
}

/** Reads everything but backups. The same on Proxmox VE 8 and 9. */
export const WATCH: Role = {
  name: 'BasculeWatch',
  path: '/',
  privileges: ['Datastore.Audit', 'Pool.Audit', 'SDN.Audit', 'Sys.Audit', 'VM.Audit'],
};

/** Proxmox shows the backups of a guest only to those who may also make some. */
export const BACKUPS: Role = { name: 'BasculeBackups', path: '/vms', privileges: ['VM.Audit', 'VM.Backup'] };

/**
 * Reads how full the disks in VMs are, on Proxmox VE 9. On 8 that takes VM.Monitor, which is root in every VM, and so is
 * never given.
 */
export const AGENTS: Role = { name: 'BasculeAgents', path: '/vms', privileges: ['VM.Audit', 'VM.GuestAgent.Audit'] };

/** One for each storage with backups, never one with disks of guests: there it could restore a backup over a guest. */
export const backupStorage = (storage: string): Role => ({
  name: 'BasculeBackupStorage',
  path: `/storage/${storage}`,
  privileges: ['Datastore.AllocateSpace', 'Datastore.Audit'],
});

/** What these commands need, with the right to look, since a role replaces those that are given higher up. */
export function changingRoles(changes: readonly Needing[], major: number, replicates: boolean): readonly Role[] {
  const wanted = changes.filter((command) => !isOnRequest(command));
  return privilegesFor(wanted, major, replicates).map(({ path, privileges }) => ({
    name: roleAt(path),
    path,
    privileges: [...privileges, ...looking(path)].sort(),
  }));
}

const roleAt = (path: Privileges['path']): string =>
  ({ '/vms': 'BasculeOperate', '/storage': 'BasculeStorage', '/nodes': 'BasculeNodes' })[path as string] ??
  'BasculeNetwork';

export const roleLine = ({ name, privileges }: Role): string =>
  `pveum role add ${name} --privs '${privileges.join(',')}'`;
