import type { DiskSnapshot } from '../disks/snapshots.ts';
import { refuse } from './answer.ts';
import type { ProgramCall } from './call.ts';
import type { PathPlace } from './place.ts';

/** The file verbs also reach volumes that are not on ZFS, and vzdump files. */

const VZDUMP_FILE = /^[A-Za-z][\w.-]*:backup\/vzdump-lxc-(\d+)-[\d_-]{19}\.(?:tgz|tar(?:\.(?:gz|lzo|zst|bz2))?)$/;

export const namesVzdumpFile = (from: string): boolean => VZDUMP_FILE.test(from);

/** Returns undefined for a volume on ZFS. */
export function volumeOnOtherStorage(vmid: number, volid: string, call: ProgramCall) {
  const { disks, node, world } = call.program;
  const storage = world.state.storages.get(volid.replace(/:.*/s, ''));
  if (!storage || storage.type === 'zfspool') return undefined;
  const disk = disks.on(node, vmid).find(({ volume }) => volume.volid === volid);
  if (!disk) return undefined;
  // The program knows these snapshots from the container's config, which has only their time.
  const snapshots = disk.snapshots
    .filter(({ by, name }) => by === 'api' && name !== 'vzdump')
    .map((snapshot) => ({ ...snapshot, guid: String(snapshot.at) }));
  return { dataset: volid, storage: storage.id, storageType: storage.type, disk, snapshots };
}

/** Says why the current files are out of reach, if they are. */
export function whyOutOfReach({ config, storage = '', storageType, vmid }: PathPlace): string | undefined {
  if (storageType === undefined || !config || config.guest.running) return undefined;
  return `CT ${vmid} is stopped, and its files on ${storage} can be reached only while it runs`;
}

/** If `from` names a vzdump file, that takes the place of the snapshots. Simulated backups hold only the root disk. */
export function withVzdumpFile(place: PathPlace, from: string | undefined, call: ProgramCall): PathPlace {
  if (from === undefined || !namesVzdumpFile(from)) return place;
  const { disks, node, world } = call.program;
  const backup =
    world.volumes.find(
      (volume) => volume.volid === from && volume.vmid === place.vmid && (volume.node ?? node) === node,
    ) ?? refuse('not-found', `there is no backup ${from} on this node`);
  const folder = place.point === '' ? disks.archived(backup) : place.disk.scratch();
  const opened: DiskSnapshot = { name: from, at: backup.ctime, guid: String(backup.ctime), by: 'api', folder };
  return { ...place, snapshots: [opened] };
}
