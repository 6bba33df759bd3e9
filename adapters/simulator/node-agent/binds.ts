import type { Disk } from '../disks/index.ts';
import { look } from '../disks/tree.ts';
import { fault, visible } from './answer.ts';
import type { AgentCall } from './call.ts';
import type { GuestConfig } from './guest.ts';
import { datasetHolding, isWithin, plainPath, rawMounts } from './node-folders.ts';
import type { Files, Place } from './place.ts';

/** Where a path lies that a container has through a bind mount. */

const nothing = 'nothing was done';

export function mustNotBeRaw(vmid: number, config: GuestConfig, path: string): void {
  if (!rawMounts(config.now['lxc']).some(({ point }) => isWithin(path, point))) return;
  const why = `${visible(path, 300)} is in a raw mount of CT ${vmid} (lxc.mount.entry), where Bascule does not look`;
  fault('unavailable', nothing, why, 'as root on the node, write a bind mount as a mount point (mpN) instead');
}

type Asked = Pick<Place, 'vmid' | 'config' | 'path' | 'point' | 'relative' | 'settings'>;

export function bindPlace(asked: Asked, key: string, call: AgentCall): Place {
  const source = plainPath(asked.settings['volume'] ?? '');
  mustNotBeInChild(asked, key, source, call);
  const where = `${visible(asked.path, 100)} is in the bind mount ${key} of CT ${asked.vmid}`;
  const { dataset, point, disk } =
    datasetHolding(source, call) ??
    fault(
      'unavailable',
      nothing,
      `${where}, and ${visible(source, 100)} is not on a ZFS data set (ext4)`,
      'only files on ZFS have versions here: use the backups of that folder',
    );
  const below = source.slice(point.length + 1);
  mustBeFolder(disk, below, `${where}, whose source ${visible(source, 100)}`);
  mustBeAllowed(dataset, where, call);
  const files = filesBelow(disk, below, visible(source.slice(1), 300));
  const { snapshots } = disk;
  return { ...asked, dataset, storage: undefined, disk: files, snapshots, isFirstOfItsName: false, source, bind: key };
}

/** Proxmox binds a folder without what is mounted below it. */
function mustNotBeInChild({ vmid, point, relative }: Asked, key: string, source: string, call: AgentCall): void {
  const child = datasetHolding(`${source}/${relative}`, call);
  if (!child || child.point.length <= source.length) return;
  const [there, here] = [child.point, point + child.point.slice(source.length)].map((path) => visible(path, 100));
  const why = `on the node, ${there!} is a file system of its own (${child.dataset}), which the bind mount ${key} does not bring into CT ${vmid}`;
  fault('unavailable', nothing, why, `as root on the node, give it a mount point of its own: ${there!},mp=${here!}`);
}

function mustBeFolder(disk: Disk, below: string, whose: string): void {
  const found = look(disk.live(), below);
  if ('stat' in found && found.stat.isDirectory()) return;
  if ('link' in found || ('stat' in found && found.stat.isSymbolicLink()))
    fault('refused', nothing, `${whose} goes through a symbolic link`, 'check on the node who put the link there');
  const why = `${whose} cannot be opened: No such file or directory`;
  fault('unavailable', nothing, why, 'check on the node that its data set is mounted');
}

function mustBeAllowed(dataset: string, where: string, { agent: { node }, config }: AgentCall): void {
  if (config.binds?.includes(dataset)) return;
  const word = dataset.includes(' ') ? `'${dataset}'` : dataset;
  const next = `as root on ${node}, add "${dataset}" to the list binds in /etc/bascule-node.json; or repeat bascule setup node with --binds ${word}`;
  fault('forbidden', nothing, `${where}, and ${node} does not allow its data set ${dataset}`, next);
}

/** One folder of a data set as if it were all of it. It is empty in a version that lacks it, or has a link for it. */
function filesBelow(disk: Disk, below: string, name: string): Files {
  const within = (root: string): string => {
    const found = look(root, below);
    const isThere = 'stat' in found && found.stat.isDirectory();
    return isThere ? `${root}/${Buffer.from(below, 'latin1').toString()}` : disk.scratch();
  };
  return {
    name,
    volume: disk.volume,
    live: () => within(disk.live()),
    change: () => within(disk.change()),
    version: (snapshot) => within(disk.version(snapshot)),
    scratch: () => disk.scratch(),
  };
}
