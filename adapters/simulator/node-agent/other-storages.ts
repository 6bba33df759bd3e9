import type { DiskSnapshot } from '../disks/index.ts';
import { badInput, fault } from './answer.ts';
import { type AgentCall, isBefore190 } from './call.ts';
import * as field from './fields.ts';
import { isRunning } from './guest.ts';
import type { PathPlace } from './place.ts';

/** Since 1.9.0 the file verbs also reach volumes that are not on ZFS, and vzdump files. */

const NOTHING_DONE = 'nothing was done';
const VZDUMP_FILE = /^[A-Za-z][\w.-]*:backup\/vzdump-lxc-(\d+)-[\d_-]{19}\.(?:tgz|tar(?:\.(?:gz|lzo|zst|bz2))?)$/;

export const namesVzdumpFile = (from: string): boolean => VZDUMP_FILE.test(from);

export const aVersionOrBackup: field.FieldCheck<string> = (name, value) =>
  typeof value === 'string' && namesVzdumpFile(value) ? value : field.aVersion(name, value);

/** Returns undefined for a volume on ZFS. */
export function volumeOnOtherStorage(vmid: number, volid: string, call: AgentCall) {
  const { disks, node, world } = call.agent;
  const storage = world.state.storages.get(volid.replace(/:.*/s, ''));
  if (isBefore190(call) || !storage || storage.type === 'zfspool') return undefined;
  const disk = disks.on(node, vmid).find(({ volume }) => volume.volid === volid);
  if (!disk) return undefined;
  // The program knows these snapshots from the container's config, which has only their time.
  const snapshots = disk.snapshots
    .filter(({ by, name }) => by === 'api' && name !== 'vzdump')
    .map((snapshot) => ({ ...snapshot, guid: String(snapshot.at) }));
  return { dataset: volid, storage: storage.id, storageType: storage.type, disk, snapshots, isFirstOfItsName: true };
}

/** Says why the current files are out of reach, if they are. */
export function whyOutOfReach({ config, storage = '', storageType, vmid }: PathPlace): string | undefined {
  if (storageType === undefined || !config || isRunning(config)) return undefined;
  return `CT ${vmid} is stopped, and its files on ${storage} can be reached only while it runs`;
}

export function mustBeInReach(place: PathPlace): void {
  const why = whyOutOfReach(place);
  if (why !== undefined) fault('conflict', NOTHING_DONE, why, 'start it, then try again');
}

/** If `from` names a vzdump file, that takes the place of the snapshots. Simulated backups hold only the root disk. */
export function withVzdumpFile(place: PathPlace, from: string | undefined, call: AgentCall): PathPlace {
  if (from === undefined || !namesVzdumpFile(from)) return place;
  if (isBefore190(call)) badInput('from is not live or the name of a snapshot');
  const { disks, node, world } = call.agent;
  const backup =
    world.volumes.find(
      (volume) => volume.volid === from && volume.vmid === place.vmid && (volume.node ?? node) === node,
    ) ?? fault('not-found', NOTHING_DONE, `there is no backup ${from} on this node`, 'list the versions again');
  const folder = place.point === '' ? disks.archived(backup) : place.disk.scratch();
  const opened: DiskSnapshot = { name: from, at: backup.ctime, guid: String(backup.ctime), by: 'api', folder };
  return { ...place, snapshots: [opened] };
}
