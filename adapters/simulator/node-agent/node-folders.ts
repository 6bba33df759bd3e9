import { posix } from 'node:path';
import { datasetOf } from '../cluster/zfs.ts';
import type { Disk } from '../disks/index.ts';
import type { AgentCall } from './call.ts';

/** Folders of a node: which data set holds one, and which a container binds. Paths are bytes, and `/` is empty. */

export interface MountedDataset {
  readonly dataset: string;
  readonly point: string;
  readonly disk: Disk;
}

export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

export const plainPath = (written: string): string => posix.resolve('/', written).replace(/^\/$/, '');

/** The volumes of guests on ZFS, and the data sets beside them. Each is mounted at its name. */
export function mountedDatasets({ agent: { disks, node, world } }: AgentCall): MountedDataset[] {
  const owners = new Set(world.volumes.flatMap(({ vmid, content }) => (vmid && content === 'rootdir' ? [vmid] : [])));
  const volumes = [...owners]
    .flatMap((vmid) => disks.on(node, vmid))
    .flatMap((disk) => {
      const storage = world.state.storages.get(disk.volume.storage);
      return storage?.type === 'zfspool' ? [{ dataset: `${datasetOf(storage)}/${disk.name}`, disk }] : [];
    });
  return [...volumes, ...disks.datasetsOn(node)].map((each) => ({ ...each, point: `/${each.dataset}` }));
}

export const datasetHolding = (path: string, call: AgentCall): MountedDataset | undefined =>
  mountedDatasets(call)
    .filter(({ point }) => isWithin(path, point))
    .sort((a, b) => b.point.length - a.point.length)[0];

export interface Mount {
  readonly point: string;
  /** Where it is on the node, if that is known. */
  readonly source: string | undefined;
  /** It brings along what is mounted below its source. */
  readonly isRecursive?: boolean;
}

/** Of the raw lines of a config, those of `lxc.mount.entry`. */
export function rawMounts(rawLines = ''): Mount[] {
  const lines = rawLines.matchAll(/^lxc\.mount\.entry\s*[:=]\s*(\S+)\s+(\S+)\s+\S+\s+(\S+)/gm);
  return [...lines].flatMap((line) => {
    const [, source = '', written = '', options = ''] = line.map((field) => field.replaceAll('\\040', ' '));
    const target = written.replace(/^\/var\/lib\/lxc\/\d+\/rootfs\//, '');
    if (target.startsWith('/')) return [];
    const isBind = source.startsWith('/') && /(?:^|,)r?bind(?:,|$)/.test(options);
    return [
      {
        point: plainPath(target),
        source: isBind ? plainPath(source) : undefined,
        isRecursive: /\brbind\b/.test(options),
      },
    ];
  });
}
