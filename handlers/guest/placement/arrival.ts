import { MIB } from '../../../src/core/basics/byte-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type {
  Guest,
  GuestDetail,
  GuestSetup,
  GuestType,
  MigrationObstacles,
} from '../../../src/core/cluster/cluster.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { joinText } from '../../../src/core/text/parts.ts';

/** A guest that is put on a node: by a move, a failover, a restore or its creation. */
export interface ArrivingGuest {
  readonly type: GuestType;
  /** Only a guest that `set` can change has it: not one that is being restored or recovered. */
  readonly vmid?: number;
  /** The settings with which it starts there. */
  readonly setup: GuestSetup;
  /** The node that it leaves. A guest that is being created has none. */
  readonly from?: string;
  readonly processors?: number;
  /** Bytes of memory that it may use. */
  readonly memoryTotal?: number;
  /** Bytes of memory that must be free at once. It is undefined when the guest does not run there now. */
  readonly memoryNow?: number;
  /** Whether a node has the mapped device with that key, or undefined when nobody can tell. */
  readonly mappedOn?: (key: string, node: string) => boolean | undefined;
}

type ListedGuest = Pick<Guest, 'type' | 'cores' | 'memoryTotal' | 'memoryUsed'> & { readonly node?: string };

/** `guest` is what the cluster lists of it, and fills in what `setup` does not say. */
export function arrivingGuest(guest: ListedGuest, setup: GuestSetup, runs: boolean): ArrivingGuest {
  const { type, node: from, cores, memoryUsed = 0 } = guest;
  const memoryTotal = setup.memory === undefined ? guest.memoryTotal : setup.memory * MIB;
  const stopped = { type, setup, from, processors: setup.processors ?? cores, memoryTotal };
  if (!runs) return stopped;
  // QEMU takes all of its memory sooner or later, a container what it uses.
  return { ...stopped, memoryNow: type === 'qemu' ? memoryTotal : memoryUsed };
}

/** The guest arrives as it runs or would run now, with the sizes that its node reports. */
export function arrivingUnchanged(guest: GuestDetail, runs: boolean): ArrivingGuest {
  const processors = Math.max(guest.processors ?? 0, guest.cores ?? 0) || undefined;
  const memory = guest.memoryTotal === undefined ? guest.memory : undefined;
  return { ...arrivingGuest(guest, { ...guest, processors, memory }, runs), vmid: guest.vmid };
}

/** The guest is started anew, so its pending settings take effect. */
export function arrivingRestarted(guest: GuestDetail, runs: boolean): ArrivingGuest {
  if (guest.next) return { ...arrivingGuest(guest, guest.next, runs), vmid: guest.vmid };
  return arrivingUnchanged(guest, runs);
}

/** Proxmox reports on the mapped devices that a VM has now, and not on those that are pending. */
export function mappedDeviceLookup(
  { devices = [] }: GuestDetail,
  objections: MigrationObstacles | undefined,
): ArrivingGuest['mappedOn'] {
  return (key, node) => {
    if (!objections || !devices.some((device) => device.key === key)) return undefined;
    return !objections.nodes.get(node)?.devices.includes(key);
  };
}

export const adviceToEmptyDrive = (vmid: number | string | undefined) =>
  vmid ? cardText`take the CD out: ${commandText('set', { vmid, cdrom: 'none' })}` : 'take the CD out in Proxmox';

/** Says how to free the VMs that have a local medium in a drive, and those that have one in snapshots. */
export function adviceForMedia(inDrive: readonly number[], inSnapshots: readonly number[]): CardText {
  const steps: CardText[] = inDrive.length > 0 ? [adviceToEmptyDrive(inDrive.join())] : [];
  const [vmid] = inSnapshots;
  if (vmid) steps.push(cardText`delete the snapshots that have the CD: ${commandText('snapshot list', { vmid })}`);
  return joinText(steps, ', and ');
}
