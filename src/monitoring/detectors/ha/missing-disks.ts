import { z } from 'zod';
import type { DataLoss, DetectorWorld, GuestName } from '../../../core/alerts/news.ts';
import type { Advice, CardText } from '../../../core/chat/card.ts';
import { FAILED_POOL_ERROR } from '../../../core/pve/failed-pool.ts';
import { GUEST_NOUN } from '../../../core/pve/type-words.ts';
import { cardText, commandText } from '../../../core/text/card-text.ts';
import { guestPart, nodePart } from '../../../core/text/parts.ts';
import { describeDataLoss } from './data-loss.ts';
import type { HaMemory, HaServiceMemory } from './memory.ts';
import { findJobOfOldDisks } from './old-disks.ts';

/**
 * Detects a guest that HA has put on a node without its disks, and says where its data is. HA does not check where the
 * disks of a guest lie before it starts it elsewhere (pve-ha-manager 5.2).
 */

/** `facts.missingDisks` of news. */
export const missingDisksFact = z.object({
  /** This node has the guest and lacks its disks. */
  on: z.string(),
  /** It lacks only these, such as `efidisk0`, and has the others. */
  only: z.array(z.string()).optional(),
  /** What a start from the first of the copies would lose. */
  lossFromCopy: z.custom<DataLoss>().optional(),
  /** The guest ran last on this node, which has the disks themselves. A bot that started later may not know it. */
  from: z.string().optional(),
  fromIsUp: z.literal(true).optional(),
  /** Without a replica, this is where each disk has a ZFS copy. */
  sentTo: z.string().optional(),
  /** The replicas on other nodes, the best first. `isUnsure` marks one of which no run was seen. */
  copies: z.array(z.object({ job: z.string(), node: z.string(), isUnsure: z.literal(true).optional() })),
});
export type MissingDisksFact = z.output<typeof missingDisksFact>;

/** ZFS, LVM and Proxmox say this of a volume that is not on the node, in a start task or a replication. */
export const MISSING_VOLUME_ERROR =
  /dataset does not exist|volume (?:'[^']*'|\S+) does not exist|no such (logical )?volume|no zvol device link/i;

/** Proxmox names a disk after its guest, or keeps it in the guest's folder. Cloud-init drives and saved memory hold no data. */
const GUEST_DISK = /\b(?:vm|subvol|base|basevol)-\d+-(?!cloudinit|state-|fleece-)|:\d+\/(?!vm-)/;

/** An image, a snippet or a volume on shared storage may be missing too, but no other node has the guest's data for that. */
export function namesMissingDisk(error: string, { storages }: Pick<DetectorWorld, 'storages'>): boolean {
  if (!MISSING_VOLUME_ERROR.test(error) || !GUEST_DISK.test(error) || /:(?:iso|snippets)\//.test(error)) return false;
  const [, storage = ''] = /'([\w.-]+):[^']*'/.exec(error) ?? /on storage '?([\w.-]+)/.exec(error) ?? [];
  return storages[storage]?.shared !== true;
}

type JobEntry = readonly [id: string, job: HaMemory['jobs'][string]];

/** It is undefined while nothing shows that the disks are missing. */
export function findMissingDisks(
  memory: HaMemory,
  vmid: number,
  service: HaServiceMemory,
): MissingDisksFact | undefined {
  const on = service.move?.to ?? service.node;
  const jobs = Object.entries(memory.jobs).filter(([, job]) => job.guest === vmid);
  if (service.noDisksOn !== on && !wasTakenFromItsDisks(memory, jobs, service)) return undefined;
  const ranOn = service.move?.from ?? service.cameFrom ?? jobs.map(([id]) => memory.replicas[id]?.source).find(Boolean);
  const from = ranOn === on ? undefined : ranOn;
  const volumes = service.move?.disks?.filter(({ storage }) => storage !== undefined);
  const local = volumes?.filter(({ shared }) => !shared);
  if (local?.length === 0) return undefined;
  // Where the replica is there, the disks that it leaves out are the missing ones, and no other replica has them.
  const hasReplica = jobs.some(([id]) => memory.replicas[id]?.target === on);
  const leftOut = hasReplica ? (local ?? []).filter((disk) => disk.leftOut) : [];
  const lacking = leftOut.length > 0 ? leftOut : local;
  const only = lacking?.length === volumes?.length ? undefined : lacking?.map(({ disk }) => disk);
  const jobsToOtherNodes = jobs.filter(([, { target }]) => target !== on && target !== from);
  const copies = leftOut.length > 0 ? [] : rankCopies(memory, jobsToOtherNodes);
  if (from === undefined) {
    // A replication also misses the disks in a pool that cannot be imported, but they are still there.
    if (FAILED_POOL_ERROR.test(service.failedStart?.error ?? '')) return undefined;
    // Of a disk that was deleted where it lay, no node is known to have a better one.
    return copies.length > 0 ? { on, copies, only } : undefined;
  }
  if (isNodeUp(memory, from)) return { on, from, fromIsUp: true, copies, only };
  return { on, from, copies, only };
}

/** Copies on nodes that are up come first, and among those the newest. */
function rankCopies(memory: HaMemory, jobs: readonly JobEntry[]): MissingDisksFact['copies'] {
  const copies = jobs.map(([job, { target: node }]) => {
    const replica = memory.replicas[job];
    return { job, node, isUp: isNodeUp(memory, node), lastSync: replica?.target === node ? replica.lastSync : 0 };
  });
  copies.sort((a, b) => Number(b.isUp) - Number(a.isUp) || b.lastSync - a.lastSync || (a.job < b.job ? -1 : 1));
  return copies.map(({ job, node, lastSync }) => (lastSync === 0 ? { job, node, isUnsure: true } : { job, node }));
}

function isNodeUp({ nodes }: HaMemory, name: string): boolean {
  const { online, open: outage } = nodes[name] ?? {};
  if (online === false) return false;
  return outage === undefined || outage.up !== undefined || outage.kind === 'node-maintenance';
}

/** From a dead node HA takes only the config. From a living one it takes the disks along. */
function wasTakenFromItsDisks(memory: HaMemory, jobs: readonly JobEntry[], { move }: HaServiceMemory): boolean {
  if (move?.kind !== 'failover' || move.to === move.from || move.endedAt !== undefined) return false;
  // Only local disks are replicated, so a job stands in for a config that could not be read in time.
  const isConfigOverdue = move.failed === true || move.disksAskedAt !== undefined;
  const hasLocalDisks =
    move.disks?.some(({ shared, leftOut }) => !shared && !leftOut) ?? (isConfigOverdue && jobs.length > 0);
  // A job whose copy HA starts from is reversed, and leads to the old node from then on.
  const usableTargets = move.failed ? [move.to, move.from] : [...move.tried, move.from];
  const hasCopy = jobs.some(
    ([id, { target }]) => usableTargets.includes(target) || memory.replicas[id]?.target === move.to,
  );
  return hasLocalDisks && !hasCopy && !jobs.some(([, { guest }]) => findJobOfOldDisks(memory, guest, move.to));
}

export function describeWhereDisksAre(guest: GuestName, missing: MissingDisksFact): CardText {
  const { on, only, from, copies, sentTo } = missing;
  const lacks = only ? `lacks some of its disks (${only.join(', ')})` : 'has no disks';
  const noDisks = cardText`${guestPart(guest)} ${lacks} on ${on}.`;
  if (sentTo)
    return cardText`${noDisks} ${from ? nodePart(from) : 'Its old node'} has them, and a ZFS copy is in ${sentTo}.`;
  if (copies.length === 0) return cardText`${noDisks} Only ${from ? nodePart(from) : 'its old node'} has them.`;
  const places = copies.map(({ job, node, isUnsure }) => {
    const verb = isUnsure ? 'should have' : 'has';
    return `${node} ${verb} a copy (${job})`;
  });
  const original = from ? cardText`, and ${nodePart(from)} has the disks themselves` : '';
  return cardText`${noDisks} ${places.join(', ')}${original}.${describeCopyAge(guest, missing)}`;
}

/** This decides between starting from the copy and waiting for the old node. */
function describeCopyAge({ vmid }: GuestName, { copies: [best], lossFromCopy: loss }: MissingDisksFact): CardText {
  if (!best || !loss?.seconds) return '';
  return cardText` Started from the copy on ${best.node}, it ${describeDataLoss(vmid, loss)}.`;
}

/** Says how the guest gets to its data. With `mustStayOff`, its old node holds lost changes of other guests. */
export function adviceToReachDisks(guest: GuestName, missing: MissingDisksFact, mustStayOff = false): Advice {
  const { from = 'its old node', fromIsUp, copies } = missing;
  const target = fromIsUp ? from : copies[0]?.node;
  const command = `${GUEST_NOUN[guest.type ?? 'lxc']} recover`;
  const options = { vmid: String(guest.vmid), target: target ?? from };
  const recover = commandText(command, options);
  if (target === undefined) {
    const vmid = guestPart(guest, options.vmid);
    const waits = cardText`${vmid} must wait for ${from}, until the lost changes there are safe.`;
    const restore = { label: `Restore ${guest.vmid} from backup`, command, options: { vmid: options.vmid } };
    if (mustStayOff) return { id: 'wait-for-disks', says: waits, needs: [], command: restore };
    return {
      id: 'start-node-with-disks',
      says: `start ${from}, and delete nothing there.`,
      needs: [from],
      otherwise: waits,
      command: restore,
    };
  }
  const jobs = guestPart(guest, copies.map(({ job }) => job).join(', '));
  const further =
    copies.length > 0 ? [cardText`Do not remove or renew replication ${jobs}: that deletes the copy.`] : [];
  const where = missing.from ? `only on ${from}` : 'not in the copy';
  if (!fromIsUp) further.push(`What changed after the last replication is ${where}.`);
  const aim = fromIsUp ? `give ${guest.vmid} back to ${from}, which is up` : `start it from the copy on ${target}`;
  return {
    id: fromIsUp ? 'give-back-to-disks' : 'start-from-copy',
    says: cardText`${aim}: ${recover}`,
    needs: [target],
    further,
    command: { label: `Start ${guest.vmid} on ${target}`, style: 'primary', command, options },
  };
}
