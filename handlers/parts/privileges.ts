import type { Privileges } from '../../src/core/command.ts';

/** Several commands need these privileges in Proxmox, beyond those for reading. */

export const onGuests = (...privileges: string[]): Privileges => ({ path: '/vms', privileges });

export const diskSpace: Privileges = { path: '/storage', privileges: ['Datastore.AllocateSpace'] };

export const power = [onGuests('VM.PowerMgmt')];

/** These are needed to restore a copy of a guest from its backup, and to start it. */
export const restoreCopy: readonly Privileges[] = [
  onGuests('VM.Allocate', 'VM.Backup', 'VM.Config.Disk', 'VM.Config.Network', 'VM.Config.Options'),
  ...power,
  diskSpace,
  { path: '/sdn/zones/localnetwork', privileges: ['SDN.Use'] },
];

export const makeSnapshots = [onGuests('VM.Snapshot')];

/** Proxmox VE 8 has no VM.Replicate, and asks for the right to change storage definitions instead. */
export const replicate: readonly Privileges[] = [
  { path: '/vms', privileges: ['VM.Replicate'], only: 9 },
  { path: '/storage', privileges: ['Datastore.Allocate'], only: 8 },
];

export const replicateIfReplicated = replicate.map((privilege) => ({ ...privilege, replicated: true }) as const);

/** Proxmox shows backups only to a user who may also make some, which takes both rights (PVE 8.4 and 9.2, source). */
export const seeBackups = [onGuests('VM.Backup'), diskSpace];
