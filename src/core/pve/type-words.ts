/** What commands, cards and Proxmox's own tools call containers and VMs. */

/** The first word of a command, and of an id in HA. */
export const GUEST_NOUN = { lxc: 'ct', qemu: 'vm' } as const;

export const GUEST_WORD = { lxc: 'container', qemu: 'VM' } as const;

/** The program that root runs on a node. */
export const GUEST_TOOL = { lxc: 'pct', qemu: 'qm' } as const;
