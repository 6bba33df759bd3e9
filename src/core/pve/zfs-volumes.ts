import type { ClusterReader, Guest, Volume } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { NodeReader, ZfsSnapshots, ZfsVolume } from '../nodes.ts';
import { fromConfig } from './guest-config.ts';

/**
 * A volume is its storage and its whole data set. Proxmox numbers disks per storage, so two volumes of one container
 * are often both called `subvol-104-disk-0`, and so is a copy that somebody sent to `rpool/backup`.
 */

/** Undefined for a file of a storage, and for a folder of the node. A linked clone names its base in between. */
export function zfsVolumeOf(volid: string): { readonly storage: string; readonly volume: string } | undefined {
  const named = /^([^:/]+):(?:base(?:vol)?-[^/]+\/)?((?:subvol|basevol|vm|base)-\d+-[^/]+)$/;
  const [, storage, volume] = named.exec(volid) ?? [];
  return storage && volume ? { storage, volume } : undefined;
}

/** The data set of a volume. Where its node tells no storages, only a name that is there once counts. */
export function listedAs(volid: string, { volumes }: ZfsSnapshots): ZfsVolume | undefined {
  const wanted = zfsVolumeOf(volid);
  const fitting = volumes.filter(
    ({ storage, volume }) => volume === wanted?.volume && (storage === undefined || storage === wanted.storage),
  );
  return fitting.length === 1 ? fitting[0] : undefined;
}

/** The disks in a guest's configuration. While its own node is off, the program on `node` can still read them. */
export async function configuredDisks(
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
    return fromConfig(lost.config).volumes;
  }
}
