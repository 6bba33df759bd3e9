import type { ClusterReader, GuestSetup, Volume } from '../../../src/core/cluster/cluster.ts';
import { isIsoImage } from '../../../src/core/pve/volumes.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';

/**
 * Lists the drives in a backup whose ISO image the node is known to lack. Nobody can take a CD out of a backup, and
 * Proxmox needs the image only for a start.
 */
export async function findMissingImages(
  { volumes }: GuestSetup,
  node: string,
  reader: ClusterReader,
): Promise<readonly Volume[]> {
  const isMissing = async ({ storage, volid }: Volume): Promise<boolean> => {
    const holder = (await reader.storages(node)).find(({ id, active }) => id === storage && active);
    if (!holder) return true;
    const listed = answerOf(await attempt(() => reader.contents(node, holder.id)));
    return listed?.every((file) => file.volid !== volid) ?? false;
  };
  const drives = volumes.filter(({ volid }) => isIsoImage(volid));
  const answers = await Promise.all(drives.map(isMissing));
  return drives.filter((_, index) => answers[index]);
}

export const describeMissingImages = (drives: readonly Pick<Volume, 'key' | 'volid'>[], node: string): string =>
  `${node} lacks ${drives.map(({ key, volid }) => `${volid} (in ${key})`).join(' and ')}`;
