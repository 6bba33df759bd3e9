import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { node } from '../container.ts';

/** Gives CT 103 two volumes with the snapshots s1 and s2, and returns their folders. */
export function addVolumes() {
  const volume = join(node.folder, 'subvol-103-disk-0');
  const second = join(node.folder, 'subvol-103-disk-1');
  for (const root of [volume, second])
    for (const snap of ['s1', 's2']) mkdirSync(join(root, '.zfs/snapshot', snap, 'etc'), { recursive: true });
  mkdirSync(join(volume, 'etc'));
  node.guest(
    103,
    'rootfs: local-zfs:subvol-103-disk-0,size=8G\nmp0: local-zfs:subvol-103-disk-1,mp=/srv/data\nmp1: /host/dir,mp=/bind\nunprivileged: 1\n\n[s2]\nrootfs: x\n',
  );
  const dataset = (name: string, root: string): string => `rpool/data/${name}\tfilesystem\t1\t2\tyes\t${root}\n`;
  node.write('datasets', dataset('subvol-103-disk-0', volume) + dataset('subvol-103-disk-1', second));
  const row = (name: string, snap: string, guid: number): string =>
    `rpool/data/${name}@${snap}\t16541280${guid}\t1\t2000000\t${guid}\t0\n`;
  node.write(
    'snapshots',
    ['subvol-103-disk-0', 'subvol-103-disk-1'].map((name) => row(name, 's1', 11) + row(name, 's2', 12)).join(''),
  );
  return { volume, second };
}
