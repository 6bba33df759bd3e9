import type { Privileges } from '../../src/core/command.ts';
import { isOnRequest, looking, type Needing, privilegesFor } from './command-privileges.ts';

/**
 * The bot has these roles in Proxmox. `bascule setup pve` explains them, and `bascule init` prints a block that adds
 * them.
 */
export interface Role {
  readonly name: string;
  /** The role is given on this path. */
  readonly path: string;
  readonly privileges: readonly string[];
}

/** This role reads everything but backups. It is the same on Proxmox VE 8 and 9. */
export const WATCH: Role = {
  name: 'BasculeWatch',
  path: '/',
  privileges: ['Datastore.Audit', 'Pool.Audit', 'SDN.Audit', 'Sys.Audit', 'VM.Audit'],
};

/** Proxmox shows the backups of a guest only to those who may also make some. */
export const BACKUPS: Role = { name: 'BasculeBackups', path: '/vms', privileges: ['VM.Audit', 'VM.Backup'] };

/**
 * This role reads how full the disks in VMs are, on Proxmox VE 9. On 8 that takes VM.Monitor, which is root in every
 * VM, and so is never given.
 */
export const AGENTS: Role = { name: 'BasculeAgents', path: '/vms', privileges: ['VM.Audit', 'VM.GuestAgent.Audit'] };

/**
 * It is given on each storage with backups, but never on one with disks of guests: there it could restore a backup over
 * a guest.
 */
export const backupStorage = (storage: string): Role => ({
  name: 'BasculeBackupStorage',
  path: `/storage/${storage}`,
  privileges: ['Datastore.AllocateSpace', 'Datastore.Audit'],
});

/**
 * The roles hold what these commands need. They repeat the right to read, since a role replaces those that are given
 * higher up.
 */
export function changingRoles(changes: readonly Needing[], major: number, replicates: boolean): readonly Role[] {
  const wanted = changes.filter((command) => !isOnRequest(command));
  return privilegesFor(wanted, major, replicates).map(({ path, privileges }) => ({
    name: ROLE_NAMES[path] ?? 'BasculeNetwork',
    path,
    privileges: [...privileges, ...looking(path)].sort(),
  }));
}

const ROLE_NAMES: Partial<Record<Privileges['path'], string>> = {
  '/vms': 'BasculeOperate',
  '/storage': 'BasculeStorage',
  '/nodes': 'BasculeNodes',
};

export const roleLine = ({ name, privileges }: Role): string =>
  `pveum role add ${name} --privs '${privileges.join(',')}'`;
