import { canonicalIp } from '../network/ip-addresses.ts';
import { isUnusedDisk } from '../pve/volumes.ts';
import type { ClusterReader, GuestDetail } from './cluster.ts';
import type { StorageServer } from './storages.ts';

export type { StorageServer };

/**
 * A reader that is not a running bot's knows of none. The search for a server that is not remembered reads every guest,
 * so whoever asks only about some guests names their vmids as `suspects`. Other guests may then be missing.
 */
export const readStorageServers = async (
  reader: ClusterReader,
  suspects?: readonly number[],
): Promise<readonly StorageServer[]> => (await reader.storageServers?.(suspects)) ?? [];

export const serverOfStorage = (servers: readonly StorageServer[], id: string | undefined): StorageServer | undefined =>
  servers.find(({ storage }) => storage === id);

export function withoutHiddenServers(servers: readonly StorageServer[], visible: ReadonlySet<number>): StorageServer[] {
  return servers.map(({ guest, ...server }) =>
    guest && !visible.has(guest.vmid) ? { ...server, isHiddenGuest: true } : { ...server, guest },
  );
}

/** `103 keeper on pve2`, `a guest on pve2` or `pve2`. */
export function nameOfStorageServer({ guest, isHiddenGuest, node }: StorageServer): string {
  if (guest) return `${guest.vmid} ${guest.name} on ${node}`;
  return isHiddenGuest ? `a guest on ${node}` : node;
}

/** Whether a storage's server is the machine with this name and these addresses. Names are compared without their domain. */
export function isHostOf(host: string, name: string, addresses: readonly (string | undefined)[]): boolean {
  const address = canonicalIp(host);
  if (address) return addresses.some((written) => canonicalIp(written) === address);
  return host.toLowerCase().split('.')[0] === name.toLowerCase().split('.')[0];
}

/** Containers also get at a storage by a bind mount of the folder in which their node has it. */
export const hasDiskOn = ({ volumes }: Pick<GuestDetail, 'volumes'>, id: string): boolean =>
  volumes.some(
    ({ key, storage, volid }) =>
      !isUnusedDisk({ key }) && (storage === id || `${volid}/`.startsWith(`/mnt/pve/${id}/`)),
  );

/** By the id of each network storage for disks or backups, its server. */
export async function readStorageHosts(reader: ClusterReader): Promise<ReadonlyMap<string, string>> {
  const [forDisks, forBackups] = await Promise.all([reader.diskServers(), reader.backupStorages()]);
  const hosts = new Map(forDisks);
  for (const { id, settings } of forBackups) if (settings['server']) hosts.set(id, settings['server']);
  return hosts;
}
