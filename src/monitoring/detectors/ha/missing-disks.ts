import { z } from 'zod';
import type { GuestName } from '../../../core/news.ts';
import { vmidAndName } from '../guest-names.ts';
import type { HaMemory, HaServiceMemory } from './memory.ts';

/**
 * Detects a guest that HA has put on a node without its disks, and says where its data is. HA does not check where the
 * disks of a guest lie before it starts it elsewhere (pve-ha-manager 5.2).
 */

/** This is `facts.missingDisks` of news. */
export const missingDisksFact = z.object({
  /** This node has the guest and none of its disks. */
  on: z.string(),
  /** The guest ran last on this node, which has the disks themselves. A bot that started later may not know it. */
  from: z.string().optional(),
  fromIsUp: z.literal(true).optional(),
  /** These are the replicas on other nodes, the best first. `isUnsure` marks one of which no run was seen. */
  copies: z.array(z.object({ job: z.string(), node: z.string(), isUnsure: z.literal(true).optional() })),
});
export type MissingDisks = z.output<typeof missingDisksFact>;

/** ZFS, LVM and Proxmox say this of a volume that is not on the node, in a start task or a replication. */
export const MISSING_VOLUME_ERROR =
  /dataset does not exist|volume '[^']*' does not exist|no such (logical )?volume|no zvol device link|unable to find volume/i;

type JobEntry = readonly [id: string, job: HaMemory['jobs'][string]];

/** It is undefined while nothing shows that the disks are missing. */
export function findMissingDisks(memory: HaMemory, vmid: number, service: HaServiceMemory): MissingDisks | undefined {
  const on = service.move?.to ?? service.node;
  const jobs = Object.entries(memory.jobs).filter(([, job]) => job.guest === vmid);
  if (service.noDisksOn !== on && !wasTakenFromItsDisks(memory, jobs, service)) return undefined;
  const ranOn = service.move?.from ?? service.cameFrom ?? jobs.map(([id]) => memory.replicas[id]?.source).find(Boolean);
  const from = ranOn === on ? undefined : ranOn;
  const jobsToOtherNodes = jobs.filter(([, { target }]) => target !== on && target !== from);
  const copies = rankCopies(memory, jobsToOtherNodes);
  if (from === undefined) {
    // Of a disk that was deleted where it lay, no node is known to have a better one.
    return copies.length > 0 ? { on, copies } : undefined;
  }
  if (isNodeUp(memory, from)) return { on, from, fromIsUp: true, copies };
  return { on, from, copies };
}

/** Copies on nodes that are up come first, and among those the newest. */
function rankCopies(memory: HaMemory, jobs: readonly JobEntry[]): MissingDisks['copies'] {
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
function wasTakenFromItsDisks({ replicas }: HaMemory, jobs: readonly JobEntry[], { move }: HaServiceMemory): boolean {
  if (move?.kind !== 'failover' || move.to === move.from || move.endedAt !== undefined) return false;
  // Only local disks are replicated, so a job stands in for a config that could not be read in time.
  const isConfigOverdue = move.failed === true || move.disksAskedAt !== undefined;
  const hasLocalDisks =
    move.disks?.some(({ shared, leftOut }) => !shared && !leftOut) ?? (isConfigOverdue && jobs.length > 0);
  // A job whose copy HA starts from is reversed, and leads to the old node from then on.
  const usableTargets = move.failed ? [move.to, move.from] : [...move.tried, move.from];
  const hasCopy = jobs.some(([id, { target }]) => usableTargets.includes(target) || replicas[id]?.target === move.to);
  return hasLocalDisks && !hasCopy;
}

/** Writes the line that says where the data of the guest is. */
export function describeWhereDisksAre(guest: GuestName, { on, from, copies }: MissingDisks): string {
  const noDisks = `${vmidAndName(guest)} has NO disks on ${on}.`;
  if (copies.length === 0) return `${noDisks} Only ${from ?? 'its old node'} has them.`;
  const places = copies.map(({ job, node, isUnsure }) => {
    const verb = isUnsure ? 'should have' : 'has';
    return `${node} ${verb} a copy (${job})`;
  });
  if (from) places.push(`and ${from} has the disks themselves`);
  return `${noDisks} ${places.join(', ')}.`;
}

/** Writes the steps that bring the guest to its data. With `mustStayOff`, its old node holds lost changes of other guests. */
export function stepsToReachDisks(guest: GuestName, missing: MissingDisks, mustStayOff = false): readonly string[] {
  const { on, from, fromIsUp, copies } = missing;
  const [bestCopy] = copies;
  const lines: string[] = [];
  if (bestCopy) {
    const jobs = copies.map(({ job }) => job).join(', ');
    lines.push(`Do not remove or renew replication ${jobs}: that deletes the copy.`);
  }
  if (from && fromIsUp) {
    return [...lines, `Next: give it back to ${from}, which is up.`, ...moveConfigSteps(guest, on, from)];
  }
  if (bestCopy) {
    let next = `Next: start it from the copy on ${bestCopy.node}.`;
    if (from) next += ` What changed after the last replication is only on ${from}.`;
    return [...lines, next, ...moveConfigSteps(guest, on, bestCopy.node)];
  }
  const oldNode = from ?? 'its old node';
  if (mustStayOff)
    lines.push(`${guest.vmid} must wait for ${oldNode}. Once the lost changes there are safe and it is up:`);
  else lines.push(`Next: start ${oldNode}, and delete nothing there.`);
  // `findMissingDisks` gives no result that lacks both a copy and `from`.
  return [...lines, ...moveConfigSteps(guest, on, from!)];
}

/**
 * HA takes a guest as it finds it once that is stopped, and only `disabled` ends the state error (pve-ha-manager 5.2).
 * A node owns the configs in its folder: only there nothing else can hold the guest (pve-guest-common 6.0).
 */
function moveConfigSteps({ vmid, type }: GuestName, on: string, to: string): readonly string[] {
  const folder = type === 'qemu' ? 'qemu-server' : 'lxc';
  return [
    `1. Datacenter → HA: set ${vmid} to disabled, and wait until its state is stopped.`,
    `2. Run on ${on}: mv /etc/pve/nodes/${on}/${folder}/${vmid}.conf /etc/pve/nodes/${to}/${folder}/`,
    `3. Datacenter → HA: set ${vmid} to started.`,
  ];
}
