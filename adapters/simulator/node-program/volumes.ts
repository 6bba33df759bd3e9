import { datasetOf } from '../cluster/zfs.ts';
import type { SimulatedDisk } from '../disks/index.ts';
import { compareBytes, refuse } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { localConfig } from './guest.ts';

/** This finds the volumes of a guest among a node's ZFS data sets. */

export interface GuestDataset {
  /** The full name, such as `rpool/data/subvol-103-disk-0`. */
  readonly dataset: string;
  readonly storage: string;
  readonly disk: SimulatedDisk;
  readonly type: 'filesystem' | 'volume';
  /** The key in the guest's config, such as `rootfs` or `mp0`, and null for a guest of another node. */
  readonly role: string | null;
}

/** Parses `[storage:][base/]name`. Returns undefined for a file on a storage, and for a folder of the node. */
export function parsedVolume(volid: string) {
  const pattern = /^(?:([A-Za-z][\w.-]*):(?:base(?:vol)?-[^/]+\/)?)?((?:subvol|basevol|vm|base)-(\d{3,9})-[\w.:-]+)$/;
  const [, storage, volume, owner] = pattern.exec(volid) ?? [];
  if (volume === undefined) return undefined;
  return { storage, volume, owner: Number(owner) };
}

/** Splits a disk line of a guest's config into its settings. The volume needs no key, and may stand anywhere. */
export function diskSettings(value = ''): Readonly<Record<string, string>> & { readonly volume: string } {
  const pairs = value.split(',').map((part) => /^([^=]+)=(.*)$/s.exec(part)?.slice(1) ?? ['volume', part]);
  const settings: Record<string, string> = Object.fromEntries(pairs);
  return { ...settings, volume: settings['volume'] ?? settings['file'] ?? '' };
}

/** Ends the call if the storage's pool cannot be read, since nothing on it is then known to be absent. */
function mustBeReadable({ program: { node, world } }: ProgramCall, id: string): void {
  const storage = world.state.storages.get(id);
  if (!storage || !world.poolError(node, id)) return;
  const pool = datasetOf(storage).replace(/\/.*/s, '');
  refuse(
    'unavailable',
    `the ZFS pool ${pool} is ${world.node(node).exported?.has(id) ? 'not imported' : 'suspended'}, so what is on it is unknown`,
  );
}

/** Lists the volumes of a guest on this node, replicas included: all of them, or those of one storage. */
export function guestDatasets(call: ProgramCall, vmid: number, onlyOn?: string): GuestDataset[] {
  const { disks, node, world } = call.program;
  const settings = Object.entries(localConfig(call, vmid)?.now ?? {}).filter(([key]) => !key.startsWith('unused'));
  const configured = settings.map(([, line]) => parsedVolume(diskSettings(line).volume)?.storage ?? '');
  const holding = disks.on(node, vmid).map(({ volume }) => volume.storage);
  for (const id of onlyOn ? [onlyOn] : [...configured, ...holding]) mustBeReadable(call, id);
  const found = disks.on(node, vmid).flatMap((disk): GuestDataset[] => {
    const storage = world.state.storages.get(disk.volume.storage);
    if (storage?.type !== 'zfspool' || storage.id !== (onlyOn ?? storage.id)) return [];
    const [role = null] = settings.find(([, line]) => diskSettings(line).volume === disk.volume.volid) ?? [];
    const type = disk.volume.content === 'rootdir' ? 'filesystem' : 'volume';
    return [{ dataset: `${datasetOf(storage)}/${disk.name}`, storage: storage.id, disk, type, role }];
  });
  return found.sort((a, b) => compareBytes(a.dataset, b.dataset));
}
