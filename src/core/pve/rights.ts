/** Privileges of our token by path, as Proxmox lists them: only the paths on which something is granted. */
export type Rights = ReadonlyMap<string, ReadonlySet<string>>;

/** What is granted lower down takes the place of what is granted above. */
export function hasRight(rights: Rights, path: string, privilege: string): boolean {
  const granted = rights.get(path);
  if (granted || path === '/') return granted?.has(privilege) ?? false;
  return hasRight(rights, path.slice(0, path.lastIndexOf('/')) || '/', privilege);
}

/** The end of a `pveum acl modify` line. A token has only the rights that its user has too, so both are named. */
export const grantedTo = (tokenId = 'USER@REALM!TOKEN'): string =>
  `--users ${tokenId.split('!', 1)[0]!} --tokens '${tokenId}'`;
