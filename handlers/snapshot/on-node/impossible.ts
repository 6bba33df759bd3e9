import type { GuestDetail, Storage } from '../../../src/core/cluster/cluster.ts';
import { lacksOwnSnapshots } from '../../../src/core/pve/disk-formats.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { volumesNotBackedUp } from '../../guest/backups.ts';

/** Bind mounts and disks on directories are the usual reasons. Proxmox does not say which one it is. */
export function explainImpossibleSnapshot(
  { vmid, type, node, volumes }: Pick<GuestDetail, 'vmid' | 'type' | 'node' | 'volumes'>,
  all: readonly Storage[],
) {
  const backup = commandText('backup run', { vmid });
  const binds = volumes.filter(({ storage, volid }) => storage === undefined && volid.startsWith('/'));
  if (type === 'lxc' && binds.length > 0) {
    const mounts = binds.map(({ key, volid }) => `${key} (${volid})`).join(', ');
    const areMounts = binds.length === 1 ? 'is a bind or device mount' : 'are bind or device mounts';
    return {
      why: `${mounts} ${areMounts}, and Proxmox snapshots all disks or none. A backup leaves such mounts out too`,
      next: cardText`for its own disks: ${backup}. Save the mounted data on ${node} itself, with ${asCode('zfs snapshot')} if it is on ZFS`,
    };
  }
  const disks = volumes.filter(isAttachedDisk);
  const needQcow2 = new Set(all.filter(lacksOwnSnapshots).map(({ id }) => id));
  const raw = disks.filter(({ storage, volid }) => !storage || (needQcow2.has(storage) && !volid.endsWith('.qcow2')));
  const names = (raw.length > 0 ? raw : disks).map(({ key, volid }) => `${key} (${volid})`);
  const leftOut = volumesNotBackedUp(volumes);
  const without = leftOut.length > 0 ? `, which leaves out ${leftOut.join(', ')}` : '';
  // Proxmox cannot move a disk that is passed through.
  const orMove = binds.length > 0 ? '' : '; or move that disk to ZFS, Ceph or LVM-thin';
  return {
    why: `${names.join(raw.length > 0 ? ' and ' : ' or ')} cannot have snapshots, and Proxmox snapshots all disks or none`,
    next: cardText`make a backup instead${without}: ${backup}${orMove}`,
  };
}
