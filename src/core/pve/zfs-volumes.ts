import type { ClusterReader, Guest, Volume } from '../cluster/cluster.ts';
import { Failed } from '../failure.ts';
import type { NodeReader, ZfsSnapshots, ZfsVolume } from '../node-program/nodes.ts';
import { parseGuestSetup } from './guest-config.ts';

/**
 * Only its storage and its whole data set identify a volume. Proxmox numbers disks per storage, so two volumes of one
 * container are often both called `subvol-104-disk-0`, and so is a copy that somebody sent to `rpool/backup`.
 */

/** The id of a linked clone names its base between the storage and the volume. */
const ZFS_VOLID = /^([^:/]+):(?:base(?:vol)?-[^/]+\/)?((?:subvol|basevol|vm|base)-\d+-[^/]+)$/;

/** The result is undefined for a file on a storage, and for a folder of the node. */
export function parseZfsVolid(volid: string): { readonly storage: string; readonly volume: string } | undefined {
  const [, storage, volume] = ZFS_VOLID.exec(volid) ?? [];
  return storage && volume ? { storage, volume } : undefined;
}

/** Finds the data set of a volume. If the node reports no storages, only a name that occurs once counts. */
export function findListedZfsVolume(volid: string, { volumes }: ZfsSnapshots): ZfsVolume | undefined {
  const wanted = parseZfsVolid(volid);
  const matches = volumes.filter(({ storage, volume }) => volume === wanted?.volume && storage === wanted.storage);
  return matches.length === 1 ? matches[0] : undefined;
}

/** Reads the disks in a guest's configuration. While its own node is off, the program on `node` can still read them. */
export async function readConfiguredVolumes(
  guest: Guest,
  node: string,
  { reader, nodes }: { readonly reader: ClusterReader; readonly nodes: NodeReader },
): Promise<readonly Volume[]> {
  try {
    return (await reader.guestDetail(guest)).volumes;
  } catch (error) {
    if (!(error instanceof Failed) || node === guest.node) throw error;
    const lost = await nodes.lostGuest(node, { vmid: guest.vmid, type: guest.type, from: guest.node }).catch(() => {
      throw error;
    });
    return parseGuestSetup(lost.config).volumes;
  }
}
