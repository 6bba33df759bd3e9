import type { ClusterReader } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import { mayBeDisk } from '../../core/pve/content-types.ts';
import { isCloudInitDrive } from '../../core/pve/volumes.ts';
import type { NodeReboot } from '../systems/hosts/reboots.ts';

/** A new installation loses the configs, while disks on another pool survive. Lists those of vanished guests, by node. */
export async function listSurvivingDisks(
  reboots: Readonly<Record<string, Pick<NodeReboot, 'vanished'>>>,
  reader: Pick<ClusterReader, 'storages' | 'contents'>,
): Promise<Record<string, readonly string[]>> {
  const byNode: Record<string, readonly string[]> = {};
  for (const [node, { vanished = [] }] of Object.entries(reboots)) {
    if (vanished.length === 0) continue;
    const volids: string[] = [];
    for (const { id, active, content } of (await unlessFailed(() => reader.storages(node))) ?? []) {
      if (!active || !content.some((kind) => kind === 'images' || kind === 'rootdir')) continue;
      const disks = ((await unlessFailed(() => reader.contents(node, id))) ?? []).filter(mayBeDisk);
      const ofVanished = disks.filter((disk) => vanished.some(({ vmid }) => vmid === disk.vmid));
      volids.push(...ofVanished.map(({ volid }) => volid).filter((volid) => !isCloudInitDrive(volid)));
    }
    byNode[node] = volids.sort();
  }
  return byNode;
}
