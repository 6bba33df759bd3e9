import type { SimulatedDisk } from '../disks/index.ts';
import { lookUpPath } from '../disks/tree.ts';
import { fault, refuse, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import type { LocalGuestConfig } from './guest.ts';
import { datasetHolding, isWithin, plainPath, rawMounts } from './node-folders.ts';
import type { PathPlace, PlaceFiles } from './place.ts';

/** Finds the place of a path that a container has through a bind mount. */

const NOTHING_DONE = 'nothing was done';

export function mustNotBeRaw(vmid: number, config: LocalGuestConfig, path: string): void {
  if (!rawMounts(config.now['lxc']).some(({ point }) => isWithin(path, point))) return;
  const why = `${visibleBytes(path, 300)} is in a raw mount of CT ${vmid} (lxc.mount.entry), where Bascule does not look`;
  fault('unavailable', NOTHING_DONE, why, 'as root on the node, write a bind mount as a mount point (mpN) instead');
}

type PathInContainer = Pick<PathPlace, 'vmid' | 'config' | 'path' | 'point' | 'relative' | 'settings'>;

export function bindPlace(asked: PathInContainer, key: string, call: ProgramCall): PathPlace {
  const source = plainPath(asked.settings['volume'] ?? '');
  mustNotBeInChildDataset(asked, key, source, call);
  const where = `${visibleBytes(asked.path, 100)} is in the bind mount ${key} of CT ${asked.vmid}`;
  const { dataset, point, disk } =
    datasetHolding(source, call) ?? refuse('unavailable', `${where}, and ${source} is not on a ZFS data set (ext4)`);
  const below = source.slice(point.length + 1);
  const found = lookUpPath(disk.live(), below);
  if ('missing' in found) refuse('unavailable', `${where}, whose source ${source} cannot be opened`);
  if ('link' in found || found.stat.isSymbolicLink())
    refuse('refused', `${where}, whose source ${source} goes through a symbolic link`);
  mustBeAllowed(dataset, where, call);
  const files = filesBelow(disk, below, visibleBytes(source.slice(1), 300));
  const { snapshots } = disk;
  return { ...asked, dataset, storage: undefined, disk: files, snapshots, source, bind: key };
}

/** Proxmox binds a folder without what is mounted below it. */
function mustNotBeInChildDataset(
  { vmid, point, relative }: PathInContainer,
  key: string,
  source: string,
  call: ProgramCall,
): void {
  const child = datasetHolding(`${source}/${relative}`, call);
  if (!child || child.point.length <= source.length) return;
  const onNode = visibleBytes(child.point, 100);
  const inContainer = visibleBytes(point + child.point.slice(source.length), 100);
  const why = `on the node, ${onNode} is a file system of its own (${child.dataset}), which the bind mount ${key} does not bring into CT ${vmid}`;
  fault(
    'unavailable',
    NOTHING_DONE,
    why,
    `as root on the node, give it a mount point of its own: ${onNode},mp=${inContainer}`,
  );
}

function mustBeAllowed(dataset: string, where: string, { program: { node }, config }: ProgramCall): void {
  if (config.binds?.includes(dataset)) return;
  const next = `as root on ${node}, add "${dataset}" to the list binds in /etc/bascule-node.json; or repeat bascule setup node with --binds ${dataset}`;
  fault('forbidden', NOTHING_DONE, `${where}, and ${node} does not allow its data set ${dataset}`, next);
}

/**
 * Presents one folder of a data set as a whole disk. It is empty in a version where that folder is missing or a link.
 */
function filesBelow(disk: SimulatedDisk, below: string, name: string): PlaceFiles {
  const folderIn = (root: string): string => {
    const found = lookUpPath(root, below);
    const isFolder = 'stat' in found && found.stat.isDirectory();
    if (!isFolder) return disk.scratch();
    return `${root}/${Buffer.from(below, 'latin1').toString()}`;
  };
  return {
    name,
    volume: disk.volume,
    live: () => folderIn(disk.live()),
    change: () => folderIn(disk.change()),
    version: (snapshot) => folderIn(disk.version(snapshot)),
    scratch: () => disk.scratch(),
  };
}
