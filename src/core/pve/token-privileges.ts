/** The privileges of the bot's token by path. Proxmox lists only the paths on which something is granted. */
export type TokenPrivileges = ReadonlyMap<string, ReadonlySet<string>>;

/** What is granted lower down takes the place of what is granted above. */
export function hasPrivilegeOnPath(rights: TokenPrivileges, path: string, privilege: string): boolean {
  const granted = rights.get(path);
  if (granted) return granted.has(privilege);
  if (path === '/') return false;
  const parent = path.slice(0, path.lastIndexOf('/')) || '/';
  return hasPrivilegeOnPath(rights, parent, privilege);
}

const AUDIT_PRIVILEGES: Readonly<Record<string, string>> = {
  vms: 'VM.Audit',
  storage: 'Datastore.Audit',
  nodes: 'Sys.Audit',
  sdn: 'SDN.Audit',
  pool: 'Pool.Audit',
};

/** This returns the privilege to read at a path. A role replaces those given higher up, so each role repeats it. */
export function auditPrivilegesAt(path: string): readonly string[] {
  const [, top = ''] = path.split('/');
  const privilege = AUDIT_PRIVILEGES[top];
  return privilege === undefined ? [] : [privilege];
}

/** A first role on a path replaces all that came from above. So beside what is wanted, it holds what would be lost. */
export function privilegesOfAddedRole(
  held: TokenPrivileges,
  path: string,
  wanted: readonly string[],
): readonly string[] {
  return [...new Set([...auditPrivilegesAt(path), ...inheritedPrivileges(held, path), ...wanted])].sort();
}

/** The privileges of `/` that reach this path and mean something there, such as `VM.GuestAgent.Audit` on `/vms`. */
function inheritedPrivileges(held: TokenPrivileges, path: string): readonly string[] {
  const [family] = auditPrivilegesAt(path).map((name) => name.slice(0, name.indexOf('.') + 1));
  const heldThere = held.get(path) ?? held.get(path.split('/', 2).join('/'));
  if (family === undefined || !heldThere) return [];
  return [...(held.get('/') ?? [])].filter(
    (name) => name.startsWith(family) && heldThere.has(name) && /^[A-Za-z.]+$/.test(name),
  );
}

/** Writes the end of a `pveum acl modify` line. A token has only the rights that its user has too, so both are named. */
export function aclGranteeOptions(tokenId = 'USER@REALM!TOKEN'): string {
  const [user = tokenId] = tokenId.split('!', 1);
  return `--users ${user} --tokens '${tokenId}'`;
}

/**
 * Whether Proxmox lists the backups on a storage for this token: those of one guest, or of any. It asks for the same
 * rights as to delete them (pve-storage 8 and 9, source).
 */
export function mayListBackups(rights: TokenPrivileges, storage: string, vmid?: number): boolean {
  const holds = (privilege: string) => hasPrivilegeOnPath(rights, `/storage/${storage}`, privilege);
  if (holds('Datastore.Allocate')) return true;
  if (!holds('Datastore.AllocateSpace')) return false;
  if (vmid !== undefined) return hasPrivilegeOnPath(rights, `/vms/${vmid}`, 'VM.Backup');
  return [...rights.values()].some((held) => held.has('VM.Backup'));
}

/** Whether Proxmox lists a guest's disks on a storage for this token. To one that only reads, it lists none. */
export function mayListDisks(rights: TokenPrivileges, storage: string, vmid: number): boolean {
  const holds = (privilege: string) => hasPrivilegeOnPath(rights, `/storage/${storage}`, privilege);
  return (
    holds('Datastore.Allocate') ||
    (holds('Datastore.Audit') && hasPrivilegeOnPath(rights, `/vms/${vmid}`, 'VM.Config.Disk'))
  );
}

/** Whether the list of backups leaves out some of the guests that the token sees, as when it may change only one pool. */
export function listsOnlySomeBackups(rights: TokenPrivileges, storage: string): boolean {
  if (!mayListBackups(rights, storage) || hasPrivilegeOnPath(rights, `/storage/${storage}`, 'Datastore.Allocate'))
    return false;
  return [...rights].some(([path, held]) => path.startsWith('/vms') && held.has('VM.Audit') && !held.has('VM.Backup'));
}

/** The role is granted where the other roles are, such as `/vms`: on the guest alone it would replace them there. */
export function grantCommand(role: string, privilege: string, path: string, rights: TokenPrivileges, tokenId?: string) {
  // On all of `/mapping`, the token could also pass the nodes' devices to guests.
  const top = path.startsWith('/mapping/') ? path : path.split('/', 2).join('/');
  const privileges = privilegesOfAddedRole(rights, top, [privilege]).join(',');
  return `pveum role add ${role} --privs ${privileges}; pveum acl modify ${top} --roles ${role} ${aclGranteeOptions(tokenId)}`;
}
