import type { Volume } from '../../../src/core/cluster.ts';
import { diskContent } from '../../../src/core/pve/volumes.ts';
import type { Arrival } from './arrival.ts';
import type { Equipment } from './equipment.ts';
import { FINE, obstacle, type Verdict } from './verdict.ts';

/** These checks say whether a node has the storages of a guest's disks, and what else the guest mounts. */

export function byStorages(guest: Arrival, node: string, equipment: Equipment): readonly Verdict[] {
  const attached = guest.setup.volumes.filter(({ key }) => !key.startsWith('unused'));
  return attached.map((volume) => byVolume(volume, guest, node, equipment));
}

export function byVolume(
  volume: Volume,
  { type, from }: Pick<Arrival, 'type' | 'from'>,
  node: string,
  { storages }: Pick<Equipment, 'storages'>,
): Verdict {
  const { key, storage, volid } = volume;
  if (storage === undefined) return from === undefined ? FINE : checkNodePath(volume, from);
  const nodeStorages = storages.get(node);
  // A node that is off now has the storages that it had.
  if (!nodeStorages) return FINE;
  const found = nodeStorages.find(({ id }) => id === storage);
  const code = `storage:${storage}`;
  if (!found) return obstacle(code, `${node} has no storage ${storage}, where its ${key} is`);
  if (!found.active) return obstacle(code, `Storage ${storage} is not active on ${node}`);
  if (volid.includes(':iso/') || found.content.includes(diskContent(type))) return FINE;
  const content = type === 'lxc' ? 'containers' : 'disks of VMs';
  return obstacle(code, `Storage ${storage} takes no ${content}`);
}

/** A volume without a storage may be a folder, disk or drive that only its node has. */
function checkNodePath({ key, volid, everywhere }: Volume, from: string): Verdict {
  if (volid === 'cdrom')
    return obstacle(`medium:${key}`, `${key} is the CD drive of ${from}`, `set ${key} to "no media" in Proxmox`);
  if (everywhere || !volid.startsWith('/')) return FINE;
  return obstacle(
    `mount:${key}`,
    `${key} is ${volid} of ${from}, which does not move along`,
    `if every node has the same there, add ",shared=1" to the line ${key} of its configuration`,
  );
}
