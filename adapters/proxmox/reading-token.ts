import type { TokenPrivileges } from '../../src/core/pve/token-privileges.ts';
import { addRoleLine, BACKUPS_ROLE, backupStorageRole } from './roles.ts';

/** A reading token has only privileges that look. These are the wider ones that a site may choose to give it. */

export const BACKUP_RIGHTS_ALLOW =
  'make backups, delete any backup on those storages, protected or not, and read the files in them';

export const BACKUP_RIGHTS_SHOW = 'sizes of backups, verification on a Backup Server, and files inside its backups';

const BACKUP_PRIVILEGES: readonly string[] = ['Datastore.AllocateSpace', 'VM.Backup'];

export const isBackupPrivilege = (privilege: string): boolean => BACKUP_PRIVILEGES.includes(privilege);

/** Lists the privileges of a token that do more than look, on whichever path. */
export function privilegesBeyondLooking(held: TokenPrivileges): readonly string[] {
  const all = [...held.values()].flatMap((privileges) => [...privileges]);
  return [...new Set(all)].filter((privilege) => !/\.(Audit|Syslog)$/.test(privilege)).sort();
}

const rolesOn = (storages: readonly string[]) => [BACKUPS_ROLE, ...storages.map(backupStorageRole)];

/** If a role exists already, its line says so and the others work all the same. */
export function giveBackupRightsLines(tokenId: string, storages: readonly string[]): readonly string[] {
  const [user = tokenId] = tokenId.split('!', 1);
  const roles = rolesOn(storages);
  return [
    ...new Set(roles.map(addRoleLine)),
    ...roles.map(
      ({ name, path }) => `pveum acl modify ${path} --roles ${name} --users '${user}' --tokens '${tokenId}'`,
    ),
  ];
}

/** The user keeps the roles, since another of its tokens may need them. A token has only what both have. */
export function takeBackupRightsLines(tokenId: string, held: TokenPrivileges): readonly string[] {
  const storages = [...held]
    .filter(([, privileges]) => privileges.has('Datastore.AllocateSpace'))
    .flatMap(([path]) => /^\/storage\/([\w.-]+)$/.exec(path)?.[1] ?? []);
  return rolesOn(storages.sort()).map(
    ({ name, path }) => `pveum acl delete ${path} --roles ${name} --tokens '${tokenId}'`,
  );
}
