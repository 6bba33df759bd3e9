import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changed } from '../../support/commands/normal-cases.ts';

export const DISKS = {
  rootfs: 'local-zfs:subvol-103-disk-0,size=8G',
  mp0: 'local-zfs:subvol-103-disk-1,mp=/srv/cache,replicate=0,size=20G',
  mp1: '/tank/photos,mp=/photos',
  unused0: 'local-zfs:subvol-103-disk-2,size=4G',
};

export function worldWith(more: Readonly<Record<string, string>> = {}) {
  const world = fourNodes();
  changed(103, { volumes: parseGuestSetup({ ...DISKS, ...more }).volumes })(world);
  return world;
}
