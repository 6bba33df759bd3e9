import { expect, test } from 'vitest';
import { explainImpossibleSnapshot } from '../../../../handlers/snapshot/on-node/impossible.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';
import { parseVolume } from '../../../../src/core/pve/guest-config.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';

const STORAGES = [
  { id: 'share', type: 'nfs' },
  { id: 'tank', type: 'zfspool' },
] as Storage[];

// biome-ignore format: this is a table
test.each([
  ['a bind mount', 'lxc', { rootfs: 'tank:subvol-103-disk-0', mp0: '/mnt/photos' }, /^mp0 \(\/mnt\/photos\) is a bind.*backup run vmid:103/],
  ['a raw file', 'qemu', { scsi0: 'tank:vm-103-disk-0', scsi1: 'share:103/vm-103-disk-1.raw' }, /^scsi1 \S+ cannot have snapshots.*move that disk/],
  ['a raw file beside a qcow2 one', 'qemu', { scsi0: 'share:103/a.qcow2', scsi1: 'share:103/b.raw' }, /^scsi1 \S+ cannot/],
  ['a disk of the node', 'qemu', { scsi0: 'tank:vm-103-disk-0', scsi1: '/dev/sdb' }, /^scsi1 \S+ cannot.*vmid:103$/],
  ['no known cause', 'qemu', { scsi0: 'tank:vm-103-disk-0', scsi1: 'tank:vm-103-disk-1' }, /^scsi0 \S+ or scsi1 /],
] as const)('a guest with %s is told what prevents its snapshot', (_name, type, disks, expected) => {
  const volumes = Object.entries(disks).map(([key, line]) => parseVolume(key, line));
  const { why, next } = explainImpossibleSnapshot({ vmid: 103, node: 'ovh1', type, volumes }, STORAGES);
  expect(`${why} ${cardTextAsString(next)}`).toMatch(expected);
});
