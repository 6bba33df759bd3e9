import type { RequiredPrivileges } from '../../src/core/commands/command.ts';
import { auditPrivilegesAt } from '../../src/core/pve/token-privileges.ts';
import { type CommandWithPrivileges, hasPrivilegesOnRequest, privilegesForCommands } from './command-privileges.ts';

/**
 * The bot has these roles in Proxmox. `bascule setup pve` explains them, and `bascule init` prints a block that adds
 * them.
 */
export interface PveRole {
  readonly name: string;
  readonly path: string;
  readonly privileges: readonly string[];
}

/** This role changes nothing. It is the same on Proxmox VE 8 and 9. */
export const WATCH_ROLE: PveRole = {
  name: 'BasculeWatch',
  path: '/',
  privileges: ['Datastore.Audit', 'Pool.Audit', 'SDN.Audit', 'Sys.Audit', 'VM.Audit'],
};

/** Together with the role on a storage it allows making and deleting backups, and only then does Proxmox list them. */
export const BACKUPS_ROLE: PveRole = { name: 'BasculeBackups', path: '/vms', privileges: ['VM.Audit', 'VM.Backup'] };

/**
 * This role reads how full the disks in VMs are, on Proxmox VE 9. On 8 that takes VM.Monitor, which is root in every
 * VM, and so is never given.
 */
export const AGENTS_ROLE: PveRole = {
  name: 'BasculeAgents',
  path: '/vms',
  privileges: ['VM.Audit', 'VM.GuestAgent.Audit'],
};

/**
 * It is given on each storage with backups, but never on one with disks of guests: there it could restore a backup over
 * a guest.
 */
export const backupStorageRole = (storage: string): PveRole => ({
  name: 'BasculeBackupStorage',
  path: `/storage/${storage}`,
  privileges: ['Datastore.AllocateSpace', 'Datastore.Audit'],
});

/**
 * The roles hold what these commands need. They repeat the right to read, since a role replaces those that are given
 * higher up.
 */
export function changingRoles(
  changes: readonly CommandWithPrivileges[],
  major: number,
  replicates: boolean,
): readonly PveRole[] {
  const wanted = changes.filter((command) => !hasPrivilegesOnRequest(command));
  return privilegesForCommands(wanted, major, replicates).map(({ path, privileges }) => ({
    name: ROLE_NAMES[path] ?? 'BasculeNetwork',
    path,
    privileges: [...privileges, ...auditPrivilegesAt(path)].sort(),
  }));
}

const ROLE_NAMES: Partial<Record<RequiredPrivileges['path'], string>> = {
  '/vms': 'BasculeOperate',
  '/storage': 'BasculeStorage',
  '/nodes': 'BasculeNodes',
  '/pool': 'BasculePools',
};

export const addRoleLine = ({ name, privileges }: PveRole): string =>
  `pveum role add ${name} --privs '${privileges.join(',')}'`;
