import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { sshKeyFingerprint } from '../../../src/core/people/ssh-key-fingerprint.ts';
import { readCloudInitKeys } from '../../vm/create/owner.ts';

/**
 * `vm create` gives a VM its owner's keys by cloud-init. They carry the bot's marker, but no grant records them. They
 * are known by the VM's settings in Proxmox, which nobody inside the VM can write.
 */

export interface OwnerKeys {
  has(user: CtUser, key: CtKey): boolean;
}

export async function readOwnerKeys(guest: Guest, reader: Pick<ClusterReader, 'settings'>): Promise<OwnerKeys> {
  if (guest.type !== 'qemu') return { has: () => false };
  const settings = await reader.settings(guest);
  const marked = [...readCloudInitKeys(settings).matchAll(/(\S+) (bascule:\S+)/g)];
  // Cloud-init writes the keys for root too, mostly with a command that only names the right account.
  const accounts = ['root', settings.get('ciuser')?.now];
  return {
    has: ({ name }, key) =>
      accounts.includes(name) &&
      marked.some(
        ([, blob = '', marker]) =>
          key.marker === marker && key.fingerprint === sshKeyFingerprint(Buffer.from(blob, 'base64')),
      ),
  };
}

/** Leaves the keys that are to be compared with the grants. */
export async function withoutOwnerKeys(
  users: readonly CtUser[],
  guest: Guest,
  reader: Pick<ClusterReader, 'settings'>,
): Promise<readonly CtUser[]> {
  const ownerKeys = await readOwnerKeys(guest, reader);
  return users.map((user) => ({ ...user, keys: user.keys.filter((key) => !ownerKeys.has(user, key)) }));
}

/** Cloud-init has made this account, also if it gets a grant. */
export async function readCloudInitUser(guest: Guest, reader: Pick<ClusterReader, 'settings'>) {
  return guest.type === 'qemu' ? (await reader.settings(guest)).get('ciuser')?.now : undefined;
}
