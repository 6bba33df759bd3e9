import { UNTIDY_VMIDS } from '../../../../adapters/simulator/cluster/untidy-world.ts';

/** The cells that may end without the aim, or with a line for root. In every other cell, the bot must reach it. */

type Kind = keyof typeof UNTIDY_VMIDS;

export interface RightRefusal {
  /** The true cause, and then a way on. */
  readonly says: RegExp;
  /** What may have changed on the way to it, or what root's line puts back. */
  readonly changes?: RegExp;
}

type Row = readonly [steps: readonly string[], guests: readonly Kind[], says: RegExp, changes?: RegExp];

const BIND_MOUNTS = ['bindMount', 'sharedBindMount'] as const;
const ON_THIN_POOL = [
  'privileged',
  'rawLines',
  'mountWithoutBackup',
  'protected',
  'usbDevice',
  'largeThinDisk',
  'cloudInit',
] as const;
const SNAPSHOTS = ['snapshot create', 'snapshot keep'];
const COPIES = ['guest restore, copy', 'backup test'];
const OVERWRITE = 'guest restore, overwrite';

// biome-ignore format: this is a table
const ROWS: readonly Row[] = [
  [SNAPSHOTS, BIND_MOUNTS, /mp0 \S+ is a bind or device mount.*backup run/s],
  [SNAPSHOTS, ['localAndSharedDisks', 'diskOnNas'], /scsi\d \S+\.raw\) cannot have snapshots.*move that disk/s],
  [['disk move'], ['replicated'], /replicated to pve1, and disks on local-lvm.*choose a ZFS or a shared storage/s],
  [['disk move', 'guest migrate', 'clone'], ['largeThinDisk'], /500 GiB.*thin disk counts with its whole size.* it in Proxmox/s],
  [['guest migrate'], ['bindMount'], /mp0 is \/mnt\/photos of pve2.*shared=1/s],
  [['guest migrate'], ['usbDevice'], /usb0 is a passed-through device.*qm migrate 200 pve3/s],
  [['guest migrate'], ['hookScript'], /pin-cores.sh' does not exist.*copy that file from pve2 to the same folder on pve3/s],
  [COPIES, ['privileged'], /privileged container.*as root on pve2: pct restore/s],
  [[...COPIES, OVERWRITE], ['usbDevice'], /device of its node \(usb0\).*as root on pve2: qmrestore/s],
  [['clone'], ['usbDevice'], /device of its node \(usb0\).*clone it as root in Proxmox/s],
  [[OVERWRITE], BIND_MOUNTS, /has bind mounts.*as root on pve2: pct restore 10[23] .*--force 1/s],
  [[OVERWRITE], ['rawLines'], /Not restored: lxc\..*pvesm extractconfig .* >> \/etc\/pve\/lxc\/104.conf/s, /^lxc$/],
  [[OVERWRITE], ['mountWithoutBackup'], /No backup holds mp0.*in Proxmox, tick Backup/s],
  [[OVERWRITE], ['nas'], /The guest serves nas.*verify the backup on the Backup Server/s],
  [[OVERWRITE], ['largeThinDisk'], /passed no verification or test.*verify the backup on the Backup Server/s],
  [['guest destroy'], ['mountWithoutBackup', 'diskWithoutBackup'], /No backup holds (mp0|scsi1).*in Proxmox, tick Backup/s, /^running$/],
  // Their backups cannot be tested here, and the server has no job that verifies.
  [['guest destroy'], ['privileged', 'usbDevice', 'largeThinDisk'], /not verified yet.*verify it on the Backup Server/s, /^running$/],
  [['ha add'], ON_THIN_POOL, /pve1 has no copy of.*to ZFS or shared storage/s],
  [['ha add'], ['bindMount'], /mp0 is \/mnt\/photos of pve2.*shared=1/s],
  // The refusal of the replication that this advises names the setting.
  [['ha add'], ['sharedBindMount'], /pve1 has no copy of rootfs.*set replicate=0 on mp0/s],
  [['replication add'], ON_THIN_POOL, /only ZFS \(zfspool\) can replicate.*move the disk to a ZFS storage/s],
  [['replication add'], BIND_MOUNTS, /mp0 is a bind or device mount.*set replicate=0 on mp0/s],
  [['replication add'], ['diskOnNas'], /None of its disks needs a copy/],
  [['backup exclude'], ['backupServer'], /only guest of backup job.*remove the job, in Proxmox/s],
  [['proxy add'], ['replicated'], /is the proxy itself/],
];

export function rightRefusalOf(step: string, vmid: number): RightRefusal | undefined {
  const row = ROWS.find(([steps, kinds]) => steps.includes(step) && kinds.some((kind) => UNTIDY_VMIDS[kind] === vmid));
  return row && { says: row[2], changes: row[3] };
}
