import { diskSize, usedOn } from '../api/guest-rows.ts';
import type { Guest } from '../cluster/state.ts';
import type { Simulator } from '../simulator.ts';
import { fillDisk } from '../systems/space.ts';
import type { Trouble } from './trouble.ts';

/** Disks of guests and a pool that fill up. */

const GROUP = 'Disks and certificates';

function guestOf({ world }: Simulator, vmid: number): Guest {
  const guest = world.guest(vmid);
  if (!guest) throw new Error(`this world has no guest ${vmid}`);
  return guest;
}

/** A disk that was made larger from its card is well again, too. */
function ofDisk(vmid: number, disk: string, fill: number): Pick<Trouble, 'group' | 'isWell' | 'begin' | 'end'> {
  return {
    group: GROUP,
    isWell({ world }) {
      const guest = world.guest(vmid);
      return !guest || usedOn(guest, disk) < 0.87 * diskSize(guest, disk);
    },
    begin(simulator) {
      const guest = guestOf(simulator, vmid);
      if (guest.kind === 'qemu') guest.config.agent ??= '1';
      fillDisk(guest, disk, Math.ceil(fill * diskSize(guest, disk)));
    },
    end: (simulator) => fillDisk(guestOf(simulator, vmid), disk),
  };
}

const POOL = { node: 'ovh2', id: 'local-zfs' };

export const spaceTroubles: readonly Trouble[] = [
  {
    id: 'container-disk',
    label: 'Disk of container 102',
    breaks: 'Let a log fill it',
    mends: 'Full. Delete the log',
    ...ofDisk(102, 'rootfs', 1),
  },
  {
    id: 'vm-disk',
    label: 'Disk of VM 200',
    breaks: 'Fill it to 96 %',
    mends: 'Almost full. Free the space again',
    ...ofDisk(200, 'scsi0', 0.96),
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
      world.node(POOL.node).besides = new Map([[POOL.id, Math.max(0, Math.ceil(free / 0.0695 - storage.total))]]);
    },
    end({ world }) {
      delete world.node(POOL.node).besides;
    },
  },
];
