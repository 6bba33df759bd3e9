/**
 * Proxmox VE 9.3 gives a guest an identity at the next write of its configuration, and an older node drops it at a
 * write of its own. So only two identities can be compared, and gaining or losing one means nothing.
 */
export type PveIdentity = {
  /** It stays the same through renames, moves, rollbacks and restores, and backups hold it. */
  readonly uid: string;
  /** When the guest got its uid. That changes when a destroyed guest is restored. */
  readonly rtime?: number;
};

type Identified = { readonly pveIdentity?: PveIdentity | undefined } | undefined;

export function pveIdentityFrom({ uid, rtime }: { uid?: string; rtime?: string | number }): PveIdentity | undefined {
  if (uid === undefined || !/^[a-z2-7]{20}$/.test(uid)) return undefined;
  return /^\d+$/.test(String(rtime)) ? { uid, rtime: Number(rtime) } : { uid };
}

/** Whether both hold the data of one guest, as a backup and its guest do. It is undefined if one has no identity. */
export function hasSameUid(one: Identified, other: Identified): boolean | undefined {
  return one?.pveIdentity && other?.pveIdentity && one.pveIdentity.uid === other.pveIdentity.uid;
}

/** Like {@link hasSameUid}, but a guest that was destroyed and restored in between counts as another. */
export function hasSameIdentity(one: Identified, other: Identified): boolean | undefined {
  const [first, second] = [one?.pveIdentity?.rtime, other?.pveIdentity?.rtime];
  return hasSameUid(one, other) && (first === undefined || second === undefined || first === second);
}

export const IDENTITY_VERSION = '9.2.33';

/** It is undefined for a version that is not known. */
export function keepsIdentities(managerVersion: string | undefined): boolean | undefined {
  if (managerVersion === undefined || !/^\d+\.\d/.test(managerVersion)) return undefined;
  return managerVersion.localeCompare(IDENTITY_VERSION, 'en', { numeric: true }) >= 0;
}
