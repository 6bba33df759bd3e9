import { privilegesOfAddedRole } from '../../src/core/pve/token-privileges.ts';

/** Proxmox says `Permission check failed (/vms/103, VM.PowerMgmt)`. Where `|` parts several privileges, one is enough. */
export interface FailedPermissionCheck {
  readonly path?: string;
  readonly privileges: readonly string[];
}

/**
 * This reads the message of a 403, and takes only what is safe to paste into a root shell. Some 500s hold the same
 * text, as when a guest is added to a pool.
 */
export function parsePermissionError(message: string): FailedPermissionCheck | undefined {
  if (!/permission check failed/i.test(message)) return undefined;
  const [, path, privileges] = /permission check failed \((\/[\w./:-]*), ([A-Za-z.|]+)\)/i.exec(message) ?? [];
  if (privileges === undefined) return { privileges: [] };
  return { path, privileges: privileges.split('|') };
}

/** The monitor and the guest agent are left out, since they are root in every VM. */
const NARROW_PRIVILEGE =
  /^(VM\.(?!Monitor|GuestAgent).+|Datastore\.Allocate(Space|Template)|SDN\.Use|Pool\.Allocate|Sys\.(AccessNetwork|PowerMgmt|Syslog))$/;

/** Whether the bot may suggest a right that Proxmox has asked for. One that manages nodes, storages or users is too wide. */
export const isNarrowPrivilege = (privilege: string, path: string): boolean =>
  privilege.endsWith('.Audit') ||
  (privilege === 'Mapping.Use' && path.startsWith('/mapping/cpu/')) ||
  (path !== '/' && NARROW_PRIVILEGE.test(privilege));

/** The id of `bot@pve!chatops=secret` is `bot@pve!chatops`. */
export const tokenIdOf = (token: string): string => token.replace(/=.*/s, '');

/**
 * This writes the shell line that grants a missing privilege. A token with privilege separation has the intersection of
 * its own and its user's rights, so both get the role. What is given lower down replaces what stands above: on a single
 * guest it would take all other rights there away. So it is given where the roles of README.md are, beside them, with
 * the right to look and with what the token has there from `/`, where its rights are known.
 */
export function grantPrivilegeLine(
  path: string,
  privileges: readonly string[],
  token: string,
  held: PrivilegesByPath = new Map(),
): string {
  const audit = privileges.find((name) => name.endsWith('.Audit'));
  const wanted = audit ? [audit] : privileges;
  const role = `Bascule-${wanted.join('-').replaceAll('.', '')}`.slice(0, 64);
  const id = tokenIdOf(token);
  const user = id.replace(/!.*/s, '');
  const at = pathToGrantOn(path, privileges);
  const given = privilegesOfAddedRole(held, at, wanted);
  return (
    `pveum role add ${role} --privs '${given.join(',')}' && ` +
    `pveum acl modify ${at} --roles ${role} --users '${user}' --tokens '${id}'`
  );
}

function pathToGrantOn(path: string, privileges: readonly string[]): string {
  // On every storage, this privilege would let a token that only reads restore backups over guests (PVE 9.2, source).
  if (privileges.join() === 'Datastore.AllocateSpace' && /^\/storage\/[\w.-]+$/.test(path)) return path;
  const parent = /^\/(?:vms|nodes|storage|pool|sdn\/zones\/localnetwork)(?=\/|$)/.exec(path)?.[0];
  if (parent !== undefined) return parent;
  const isSafeInShell = /^[\w./:-]+$/.test(path);
  return isSafeInShell ? path : '/';
}

export type PrivilegesByPath = ReadonlyMap<string, ReadonlySet<string>>;

export const privilegesByPathFrom = (rights: PermissionTable): PrivilegesByPath =>
  new Map(Object.entries(rights).map(([path, privileges]) => [path, new Set(Object.keys(privileges))]));

/** Proxmox lists rights by path and then by privilege. The value is 1 where it reaches the paths below, else 0. */
export type PermissionTable = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** A privilege counts when it is held at `path` or from above. With `orBelow`, it also counts on anything below. */
export function holdsPrivilege(rights: PermissionTable, privilege: string, path: string, orBelow = false): boolean {
  return Object.entries(rights).some(([at, privileges]) => {
    if (!(privilege in privileges)) return false;
    if (at === path || (orBelow && at.startsWith(`${path}/`))) return true;
    const isAbove = at === '/' || path.startsWith(`${at}/`);
    return isAbove && Number(privileges[privilege]) === 1;
  });
}
