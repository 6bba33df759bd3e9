import type { Storage } from '../../../src/core/cluster/cluster.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';
import { all, disks, guest, storage } from '../../support/commands/scenario.ts';

/** A shared storage of 1,000 GiB on thick LVM, with volume chains. */
export const san = (free: number | undefined, more: Partial<Storage> = {}) =>
  storage('san', {
    type: 'lvm',
    shared: true,
    hasVolumeChains: true,
    total: 1000 * GIB,
    free: free && free * GIB,
    ...more,
  });

/** A running VM with a qcow2 disk of 200 GiB on `san`. */
export const vmOnSan = (vmid: number, moreDisks: Record<string, string> = {}, node = 'ovh1') =>
  all(
    guest(vmid, { type: 'qemu', status: 'running', node, tags: ['many'] }),
    disks(vmid, { scsi0: `san:vm-${vmid}-disk-0.qcow2,size=200G`, ...moreDisks }),
  );
