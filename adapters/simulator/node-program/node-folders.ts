import { posix } from 'node:path';
import { datasetOf } from '../cluster/zfs.ts';
import type { SimulatedDisk } from '../disks/index.ts';
import type { ProgramCall } from './call.ts';

/**
 * This finds which data set holds a folder of the node, and which folders a container binds. Paths are bytes, and `/`
 * is written as ''.
 */

export interface MountedDataset {
  readonly dataset: string;
  readonly point: string;
  readonly disk: SimulatedDisk;
}

export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

export const plainPath = (written: string): string => posix.resolve('/', written).replace(/^\/$/, '');

/** Lists the ZFS volumes of guests and the node's other data sets. Each is mounted at its name. */
export function mountedDatasets({ program: { disks, node, world } }: ProgramCall): MountedDataset[] {
  const owners = new Set<number>();
  for (const { vmid, content } of world.volumes) {
    if (vmid && content === 'rootdir') owners.add(vmid);
  }
  const volumes: { dataset: string; disk: SimulatedDisk }[] = [];
  for (const disk of [...owners].flatMap((vmid) => disks.on(node, vmid))) {
    const storage = world.state.storages.get(disk.volume.storage);
    if (storage?.type === 'zfspool') volumes.push({ dataset: `${datasetOf(storage)}/${disk.name}`, disk });
  }
  return [...volumes, ...disks.datasetsOn(node)].map((entry) => ({ ...entry, point: `/${entry.dataset}` }));
}

export const datasetHolding = (path: string, call: ProgramCall): MountedDataset | undefined =>
  mountedDatasets(call)
    .filter(({ point }) => isWithin(path, point))
    .sort((a, b) => b.point.length - a.point.length)[0];

export interface ContainerMount {
  readonly point: string;
  /** The path on the node, if that is known. */
  readonly source: string | undefined;
  /** It brings along what is mounted below its source. */
  readonly isRecursive?: boolean;
}

/** Parses the `lxc.mount.entry` lines among the raw lines of a config. */
export function rawMounts(rawLines = ''): ContainerMount[] {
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
