import { configuredDiskBytes, usedDiskBytes } from '../api/guest-rows.ts';
import { fillDisk } from '../systems/space.ts';
import { type DemoTrouble, demoGuest } from './trouble.ts';

/** Disks of guests and a pool that fill up. */

const GROUP = 'Disks and certificates';

/** The trouble also ends when somebody enlarges the disk from its alert card. */
function fullDiskTrouble(
  vmid: number,
  disk: string,
  usedShare: number,
): Pick<DemoTrouble, 'group' | 'isWell' | 'begin' | 'end'> {
  return {
    group: GROUP,
    isWell({ world }) {
      const guest = world.guest(vmid);
      return !guest || usedDiskBytes(guest, disk) < 0.87 * configuredDiskBytes(guest, disk);
    },
    begin(simulator) {
      const guest = demoGuest(simulator, vmid);
      if (guest.kind === 'qemu') guest.config.agent ??= '1';
      fillDisk(guest, disk, Math.ceil(usedShare * configuredDiskBytes(guest, disk)));
    },
    end: (simulator) => fillDisk(demoGuest(simulator, vmid), disk),
  };
}

/** `vm create` gives this number to the first VM that somebody makes in the demo. */
export const NEW_DEMO_VM = 202;

export const newVmDiskTrouble: DemoTrouble = {
  id: 'new-vm-disk',
  label: `Disk of your VM ${NEW_DEMO_VM}`,
  breaks: 'Fill it to 96 %',
  mends: 'Almost full. Free the space again',
  ...fullDiskTrouble(NEW_DEMO_VM, 'scsi0', 0.96),
};

const POOL = { node: 'ovh2', id: 'local-zfs' };

export const spaceDemoTroubles: readonly DemoTrouble[] = [
  {
    id: 'container-disk',
    label: 'Disk of container 102',
    breaks: 'Let a log fill it',
    mends: 'Full. Delete the log',
    ...fullDiskTrouble(102, 'rootfs', 1),
  },
  {
    id: 'vm-disk',
    label: 'Disk of VM 200',
    breaks: 'Fill it to 96 %',
    mends: 'Almost full. Free the space again',
    ...fullDiskTrouble(200, 'scsi0', 0.96),
  },
  {
    id: 'pool-space',
    group: GROUP,
    label: 'ZFS pool of ovh2',
    breaks: 'Fill it to 93 % with data that Proxmox does not manage',
    mends: 'Almost full. Free the space again',
    isWell: ({ world }) => !world.node(POOL.node).besides?.size,
    begin({ world }) {
      const storage = world.state.storages.get(POOL.id);
      if (!storage) throw new Error(`this world has no storage ${POOL.id}`);
      const free = storage.total - world.used(POOL.node, storage);
      // The pool grows by the foreign data, until what is free now is just under 7 % of it.
      const foreignBytes = Math.max(0, Math.ceil(free / 0.0695 - storage.total));
      world.node(POOL.node).besides = new Map([[POOL.id, foreignBytes]]);
    },
    end({ world }) {
      delete world.node(POOL.node).besides;
    },
  },
];
