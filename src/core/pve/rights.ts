/** Privileges of our token by path, as Proxmox lists them: only the paths on which something is granted. */
export type Rights = ReadonlyMap<string, ReadonlySet<string>>;

/** What is granted lower down takes the place of what is granted above. */
export function hasRight(rights: Rights, path: string, privilege: string): boolean {
  const granted = rights.get(path);
  if (granted || path === '/') return granted?.has(privilege) ?? false;
  return hasRight(rights, path.slice(0, path.lastIndexOf('/')) || '/', privilege);
}
