import { z } from 'zod';
import type { GuestName } from '../../../core/news.ts';
import { guestName } from '../guest-names.ts';
import type { HaMemory, ServiceMemory } from './memory.ts';

/** HA does not look where the disks of a guest lie before it starts it elsewhere (pve-ha-manager 5.2). */

/** `facts.missingDisks` of news. */
export const missingFact = z.object({
  /** The node that has the guest and none of its disks. */
  on: z.string(),
  /** The node on which it ran last, which has the disks themselves. A bot that came later may not know it. */
  from: z.string().optional(),
  fromIsUp: z.literal(true).optional(),
  /** Replicas on other nodes, the best first. Of an unsure one no run was seen. */
  copies: z.array(z.object({ job: z.string(), node: z.string(), isUnsure: z.literal(true).optional() })),
});
export type MissingDisks = z.output<typeof missingFact>;

/** What ZFS, LVM and Proxmox say of a volume that is not on the node, in a start task or a replication. */
export const NO_VOLUME =
  /dataset does not exist|volume '[^']*' does not exist|no such (logical )?volume|no zvol device link|unable to find volume/i;

/** It is undefined while nothing shows that they are missing. */
export function missingDisks(memory: HaMemory, vmid: number, service: ServiceMemory): MissingDisks | undefined {
  const on = service.move?.to ?? service.node;
  const jobs = Object.entries(memory.jobs).filter(([, job]) => job.guest === vmid);
  if (service.noDisksOn !== on && !isTakenFromItsDisks(memory, jobs, service)) return undefined;
  const ranOn = service.move?.from ?? service.cameFrom ?? jobs.map(([id]) => memory.replicas[id]?.source).find(Boolean);
  const from = ranOn === on ? undefined : ranOn;
  const isUp = (node: string) => memory.nodes[node]?.online !== false && isThere(memory.nodes[node]?.open);
  const copies = jobs
    .filter(([, { target }]) => target !== on && target !== from)
    .map(([job, { target: node }]) => {
      const replica = memory.replicas[job];
      return { job, node, lastSync: replica?.target === node ? replica.lastSync : 0 };
    })
    .sort((a, b) => Number(isUp(b.node)) - Number(isUp(a.node)) || b.lastSync - a.lastSync || (a.job < b.job ? -1 : 1))
    .map(({ job, node, lastSync }) => ({ job, node, ...(lastSync === 0 ? { isUnsure: true as const } : {}) }));
  // Of a disk that was deleted where it lay, no node is known to have a better one.
  if (from === undefined && copies.length === 0) return undefined;
  return { on, ...(from ? { from } : {}), ...(from && isUp(from) ? { fromIsUp: true } : {}), copies };
}

const isThere = (trouble: HaMemory['nodes'][string]['open']): boolean =>
  trouble === undefined || trouble.up !== undefined || trouble.kind === 'node-maintenance';

/** From a dead node HA takes only the config. From a living one it takes the disks along. */
function isTakenFromItsDisks(
  { replicas }: HaMemory,
  jobs: readonly (readonly [string, HaMemory['jobs'][string]])[],
  { move }: ServiceMemory,
): boolean {
  if (move?.kind !== 'failover' || move.to === move.from || move.endedAt !== undefined) return false;
  // Only local disks are replicated, so a job stands in for a config that could not be read in time.
  const isUnread = move.failed === true || move.disksAskedAt !== undefined;
  const hasLocalDisks = move.disks?.some(({ shared, leftOut }) => !shared && !leftOut) ?? (isUnread && jobs.length > 0);
  // A job whose copy HA starts from is turned around, and leads to the old node from then on.
  const withCopy = move.failed ? [move.to, move.from] : [...move.tried, move.from];
  const hasCopy = jobs.some(([id, { target }]) => withCopy.includes(target) || replicas[id]?.target === move.to);
  return hasLocalDisks && !hasCopy;
}

/** Where its data is. */
export function whereDisksAre(guest: GuestName, { on, from, copies }: MissingDisks): string {
  const none = `${guestName(guest)} has NO disks on ${on}.`;
  if (copies.length === 0) return `${none} Only ${from ?? 'its old node'} has them.`;
  const where = copies.map(({ job, node, isUnsure }) => `${node} ${isUnsure ? 'should have' : 'has'} a copy (${job})`);
  return `${none} ${where.join(', ')}${from ? `, and ${from} has the disks themselves` : ''}.`;
}

/** How it gets to its data. `mustStayOff`: the node that it came from holds lost changes of other guests. */
export function wayToDisks(guest: GuestName, missing: MissingDisks, mustStayOff = false): readonly string[] {
  const { on, from, fromIsUp, copies } = missing;
  const [copy] = copies;
  const jobs = copies.map(({ job }) => job).join(', ');
  const keep = copy ? [`Do not remove or renew replication ${jobs}: that deletes the copy.`] : [];
  if (from && fromIsUp) return [...keep, `Next: give it back to ${from}, which is up.`, ...moveSteps(guest, on, from)];
  if (copy) {
    const lacks = from ? ` What changed after the last replication is only on ${from}.` : '';
    return [...keep, `Next: start it from the copy on ${copy.node}.${lacks}`, ...moveSteps(guest, on, copy.node)];
  }
  const first = mustStayOff
    ? `${guest.vmid} must wait for ${from ?? 'its old node'}. Once the lost changes there are safe and it is up:`
    : `Next: start ${from ?? 'its old node'}, and delete nothing there.`;
  return [first, ...moveSteps(guest, on, from!)];
}

/**
 * HA takes a guest as it finds it once that is stopped, and `disabled` alone ends the state error (pve-ha-manager 5.2).
 * A node owns the configs in its folder: only there nothing else can hold the guest (pve-guest-common 6.0).
 */
function moveSteps({ vmid, type }: GuestName, on: string, to: string): readonly string[] {
  const folder = type === 'qemu' ? 'qemu-server' : 'lxc';
  return [
    `1. Datacenter → HA: set ${vmid} to disabled, and wait until its state is stopped.`,
    `2. Run on ${on}: mv /etc/pve/nodes/${on}/${folder}/${vmid}.conf /etc/pve/nodes/${to}/${folder}/`,
    `3. Datacenter → HA: set ${vmid} to started.`,
  ];
}
