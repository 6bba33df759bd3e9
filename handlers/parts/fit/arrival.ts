import type { Guest, GuestDetail, GuestSetup, GuestType, MoveObjections } from '../../../src/core/cluster.ts';

/** A guest that is put on a node, in whatever way. */
export interface Arrival {
  readonly type: GuestType;
  /** The settings with which it starts there. */
  readonly setup: GuestSetup;
  /** The node that it leaves; undefined for a guest that is made. */
  readonly from?: string;
  readonly processors?: number;
  /** Bytes of memory that it may use. */
  readonly memoryTotal?: number;
  /** Bytes of memory that must be free at once; undefined: it does not run there now. */
  readonly memoryNow?: number;
  /** Whether a node has the mapped device with that key; undefined: nobody can tell. */
  readonly mappedOn?: (key: string, node: string) => boolean | undefined;
}

const MIB = 1024 ** 2;

type Listed = Pick<Guest, 'type' | 'cores' | 'memoryTotal' | 'memoryUsed'> & { readonly node?: string };

/** `guest` is what the cluster lists of it, and fills in what `setup` does not say. */
export function arrival(guest: Listed, setup: GuestSetup, runs: boolean): Arrival {
  const { type, node: from, cores, memoryUsed = 0 } = guest;
  const memoryTotal = setup.memory === undefined ? guest.memoryTotal : setup.memory * MIB;
  // QEMU takes all of its memory sooner or later, a container what it uses.
  const memoryNow = type === 'qemu' ? memoryTotal : memoryUsed;
  return { type, setup, from, processors: setup.processors ?? cores, memoryTotal, ...(runs ? { memoryNow } : {}) };
}

/** A guest as it runs or would run, with the sizes that its node reports. */
export function asItIs(guest: GuestDetail, runs: boolean): Arrival {
  const processors = Math.max(guest.processors ?? 0, guest.cores ?? 0) || undefined;
  const memory = guest.memoryTotal === undefined ? guest.memory : undefined;
  return arrival(guest, { ...guest, processors, memory }, runs);
}

/** A guest that is started anew, so that what is pending takes effect. */
export const restarted = (guest: GuestDetail, runs: boolean): Arrival =>
  guest.next ? arrival(guest, guest.next, runs) : asItIs(guest, runs);

/** Proxmox tells of the mapped devices that a VM has now, and not of those that are pending. */
export function mappedBy({ devices = [] }: GuestDetail, objections: MoveObjections | undefined): Arrival['mappedOn'] {
  return (key, node) => {
    if (!objections || !devices.some((device) => device.key === key)) return undefined;
    return !objections.nodes.get(node)?.devices.includes(key);
  };
}
