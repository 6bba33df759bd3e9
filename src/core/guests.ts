/** Containers and VMs, their disks and snapshots, as Proxmox has them. */

export type GuestType = 'lxc' | 'qemu';

export interface Guest {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  readonly node: string;
  /** `unknown` when its node is down: not the same as stopped. */
  readonly status: 'running' | 'stopped' | 'paused' | 'unknown';
  readonly tags: readonly string[];
  readonly pool?: string;
  readonly lock?: string;
  /** Raw CRM state when HA manages it. */
  readonly hastate?: string;
  readonly template: boolean;
  readonly cores?: number;
  /** Bytes. */
  readonly memoryUsed?: number;
  readonly memoryTotal?: number;
  readonly disk?: number;
  readonly diskTotal?: number;
  /** Seconds. */
  readonly uptime?: number;
}

/** A guest in full. Its settings are those that it has now, which decide a live move and what a backup holds. */
export interface GuestDetail extends Guest, GuestSetup {
  /** All its settings as they will be after its next start. It is there only while a change is pending. */
  readonly next?: GuestSetup;
}

/** The settings with which a guest starts the next time. */
export const atNextStart = (guest: GuestSetup & Pick<GuestDetail, 'next'>): GuestSetup => guest.next ?? guest;

/** What the configuration of a guest says, be it of now, of its next start or in a backup. */
export interface GuestSetup {
  readonly protection: boolean;
  readonly onboot: boolean;
  /** Its place when a node starts its guests: the lowest first, those without one last. */
  readonly startup?: number;
  readonly unprivileged: boolean;
  readonly description: string;
  /** MAC of net0, upper case; the guest's identity as long as it lives. */
  readonly mac?: string;
  /** What a VM's firmware reports as its serial number. */
  readonly uuid?: string;
  readonly networks: readonly NetworkCard[];
  readonly volumes: readonly Volume[];
  /** The volume that holds the memory of a VM that hibernates, or of a snapshot. */
  readonly vmstate?: string;
  /** MiB; undefined: the default of Proxmox. */
  readonly memory?: number;
  readonly swap?: number;
  /** Sockets times cores; undefined where neither is set. */
  readonly processors?: number;
  readonly sockets?: number;
  readonly features?: string;
  /** Of a VM, when it is not the default of Proxmox: `host`, `x86-64-v3`. */
  readonly cpuType?: string;
  /** What ties it to the hardware of its node. */
  readonly devices?: readonly Device[];
  readonly snippets?: readonly Snippet[];
  /** The `lxc.*` lines of a container, in their order. Proxmox hands them to LXC without looking at them. */
  readonly rawLines?: readonly RawLine[];
  readonly digest: string;
}

export interface Device {
  /** `hostpci0`, `usb1`, `dev0` … */
  readonly key: string;
  /** The name under which several nodes can have it. */
  readonly mapping?: string;
}

/** A file that the node reads whenever the guest starts. No move and no backup takes it along. */
export interface Snippet {
  readonly key: 'hookscript' | 'cicustom';
  /** `local:snippets/wait-for-nas.sh` */
  readonly volid: string;
  readonly storage: string;
}

export interface RawLine {
  /** `lxc.idmap`, `lxc.mount.entry` … A key may come several times. */
  readonly key: string;
  readonly value: string;
}

export interface NetworkCard {
  /** `eth0` in a container, `net0` in a VM. */
  readonly name: string;
  /** A bridge of the node, or a vnet of SDN. */
  readonly bridge?: string;
  /** CIDR, `dhcp` or `manual`. Of a VM only what cloud-init gives it. */
  readonly ip?: string;
  readonly gateway?: string;
  /** CIDR, `auto`, `dhcp` or `manual`. */
  readonly ip6?: string;
  readonly gateway6?: string;
  readonly mac?: string;
  /** Its VLAN. */
  readonly tag?: number;
  /** The VLANs that pass through it, as Proxmox writes them: `10;20-29`. */
  readonly trunks?: string;
  /** Its cable is pulled. It needs its bridge all the same. */
  readonly linkDown?: true;
}

export interface Volume {
  /** `rootfs`, `mp0`, `scsi0` … */
  readonly key: string;
  readonly storage?: string;
  readonly volid: string;
  /** As it is written, for people: `8G`. */
  readonly size?: string;
  /** Never 0: undefined where no size is written, or where it has no limit. */
  readonly bytes?: number;
  /** `size=0`: it may grow until its storage is full. */
  readonly unlimited?: true;
  /** The number in its name. Proxmox moves and deletes a volume only with the guest of that number. */
  readonly owner?: number;
  /** Of a linked clone, the disk of the template that it builds on: `base-900-disk-0`. */
  readonly base?: string;
  /** False for mount points with replicate=0. */
  readonly replicate: boolean;
  /** vzdump leaves it out: a mount point without backup=1, a VM's disk with backup=0, an unused disk, a bind mount. */
  readonly notBackedUp?: true;
  /** A folder or device of the node that every node is said to have (`shared=1`). */
  readonly everywhere?: true;
  /** Where a container has it: `/`, `/srv/data`. */
  readonly mountpoint?: string;
}

export interface Snapshots {
  /** Oldest first. */
  readonly all: readonly Snapshot[];
  /** Name of the one the guest has gone on from; undefined when there is none. */
  readonly base?: string;
}

export interface Snapshot {
  readonly name: string;
  /** Epoch seconds; with the name it is this very snapshot and no namesake. 0: not known. */
  readonly at: number;
  readonly description: string;
  readonly parent?: string;
  /** False while being made or deleted, and for good when that was cut off (`snapstate`). */
  readonly usable: boolean;
  /** Holds a VM's memory too: rolled back to, the VM runs again from there. */
  readonly memory: boolean;
}
