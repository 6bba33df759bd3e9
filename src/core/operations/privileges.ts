import type { RequiredPrivileges } from '../commands/command.ts';
import type { VmRules } from '../site/vm-rules.ts';

/** Several operations need these privileges in Proxmox, beyond those for reading. */

export const guestPrivileges = (...privileges: string[]): RequiredPrivileges => ({ path: '/vms', privileges });

/** Joins rights on guests into one entry. A command is offered to a token that has any right of its first entry. */
export function anyGuestPrivilegeOf(...needs: readonly RequiredPrivileges[]): readonly RequiredPrivileges[] {
  const onGuests = needs.filter(({ path }) => path === '/vms').flatMap(({ privileges }) => privileges);
  return [guestPrivileges(...onGuests), ...needs.filter(({ path }) => path !== '/vms')];
}

/** For the privileges that only a part of a command needs. `without` says what it then cannot do. */
export const optionalPrivileges = (needs: readonly RequiredPrivileges[], without: string): RequiredPrivileges[] =>
  needs.map((need) => ({ ...need, without }));

export const DISK_SPACE_PRIVILEGE: RequiredPrivileges = { path: '/storage', privileges: ['Datastore.AllocateSpace'] };

export const NETWORK_PRIVILEGE: RequiredPrivileges = { path: '/sdn/zones/localnetwork', privileges: ['SDN.Use'] };

/** Proxmox VE 8 has no VM.Replicate, and asks for the right to change storage definitions instead. */
export const REPLICATION_PRIVILEGES: readonly RequiredPrivileges[] = [
  { path: '/vms', privileges: ['VM.Replicate'], only: 9 },
  { path: '/storage', privileges: ['Datastore.Allocate'], only: 8 },
];

export const PRIVILEGES_IF_REPLICATED = REPLICATION_PRIVILEGES.map(
  (privilege) => ({ ...privilege, replicated: true }) as const,
);

/** A single node cannot replicate, and on Proxmox VE 8 that right would also allow removing storages. */
export function withoutReplicationPrivileges<T extends { readonly privileges?: readonly RequiredPrivileges[] }>(
  command: T,
): T {
  const isForReplication = (need: RequiredPrivileges) => need.replicated || REPLICATION_PRIVILEGES.includes(need);
  return { ...command, privileges: command.privileges?.filter((need) => !isForReplication(need)) };
}

/** Proxmox shows backups only to a user who may also make some, which takes both rights (PVE 8.4 and 9.2, source). */
export const SEE_BACKUPS_PRIVILEGES = [guestPrivileges('VM.Backup'), DISK_SPACE_PRIVILEGE];

/** Until qemu-server 9.2.11, VM.Config.Network was enough. Every version grants it, since any node may be updated. */
export const CLOUD_INIT_PRIVILEGE: RequiredPrivileges = {
  ...guestPrivileges('VM.Config.Cloudinit'),
  without: 'cannot write the cloud-init settings of a VM with qemu-server 9.2.11 or newer',
};

/** A token that may create containers has these. */
export const CREATE_GUEST_PRIVILEGES: readonly RequiredPrivileges[] = [
  guestPrivileges(
    'VM.Allocate',
    'VM.Config.CPU',
    'VM.Config.Disk',
    'VM.Config.Memory',
    'VM.Config.Network',
    'VM.Config.Options',
  ),
  DISK_SPACE_PRIVILEGE,
  NETWORK_PRIVILEGE,
];

/** Makes the privileges count that the site's `house.vm` calls for. Without this, no role and no finding has them. */
export function withPrivilegesOfSite<T extends { readonly privileges?: readonly RequiredPrivileges[] }>(
  command: T,
  vm: VmRules | undefined,
): T {
  const privileges = command.privileges?.map((need) => {
    const { ifConfigured, ...unconditional } = need;
    return ifConfigured && Object.keys(vm?.[ifConfigured] ?? {}).length > 0 ? unconditional : need;
  });
  return { ...command, privileges };
}
