import { type Failure, plainFailure } from '../failure.ts';

/** A node cannot read an encrypted backup without its key. Proxmox says so only in the words of its error. */
export const isKeyFailure = (failure: Failure): boolean =>
  /(missing|wrong) key|encrypt/i.test(plainFailure(failure).why);

export const howToAddKey = (storage: string): string =>
  `an admin uploads the key that it was made with, once for all nodes: Datacenter → Storage → ${storage} → Encryption. Save a key that is there first: other backups need it`;
