import { createHash } from 'node:crypto';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { Guest } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { mapWithLimit } from '../../src/core/slices.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import type { CtCreateIntent } from '../ct/create/intent.ts';
import { assertNotReserved } from '../operations/preconditions.ts';
import { bareIp, deriveAddress, type GuestAddress, LARGEST_IN_OCTET } from './address.ts';

/** A new guest needs a hostname, a vmid and an address, each unique in the cluster. This file finds and checks them. */

/** Throws when the name is reserved, or in use by another guest than `ownVmid`. */
export async function assertHostnameFree(
  hostname: string,
  context: PlanContext,
  what: string,
  ownVmid?: number,
): Promise<void> {
  const guests = await context.everything.guests();
  const owner = guests.find(({ name, vmid }) => name.toLowerCase() === hostname && vmid !== ownVmid);
  if (owner) {
    const kind = owner.type === 'lxc' ? 'CT' : 'VM';
    let why = `The name ${hostname} is taken`;
    if (await isVisible(owner, context)) why += ` by ${kind} ${owner.vmid} on ${owner.node}`;
    fail('conflict', { what, why, next: 'choose another hostname' });
  }
  assertNotReserved(
    context,
    `hostname/${context.reader.name}/${hostname}`,
    `the name ${hostname}`,
    what,
    'choose another hostname, or end that request first: {root}approval list',
  );
}

/** Only what the asker may see is named in a refusal. */
async function isVisible(guest: Guest, { reader }: PlanContext): Promise<boolean> {
  return (await reader.guests()).some((candidate) => candidate.vmid === guest.vmid);
}

export interface TakenAddresses {
  /** The guest that has each IPv4 address. */
  readonly byIp: ReadonlyMap<string, Guest>;
  /** Nodes whose guests could not be read, since they are down. */
  readonly unread: readonly string[];
}

/** Reads the fixed addresses of every guest. Proxmox does not know those that come from DHCP. */
export async function readTakenAddresses({ everything }: PlanContext): Promise<TakenAddresses> {
  const [guests, nodes] = await Promise.all([everything.guests(), everything.nodes()]);
  const onlineNodes = new Set(nodes.filter((node) => node.online).map((node) => node.name));
  const unread = new Set(guests.filter((guest) => !onlineNodes.has(guest.node)).map((guest) => guest.node));
  const readable = guests.filter((guest) => onlineNodes.has(guest.node));
  const byIp = new Map<string, Guest>();
  const found = await mapWithLimit(readable, async (guest) => ({
    guest,
    addresses: await readAddresses(guest, everything),
  }));
  for (const { guest, addresses } of found) {
    if (addresses === 'unreachable') unread.add(guest.node);
    else for (const ip of addresses) byIp.set(ip, guest);
  }
  return { byIp, unread: [...unread].sort() };
}

/** A node may go down between two answers; a guest destroyed meanwhile has no address any more. */
async function readAddresses(
  guest: Guest,
  everything: PlanContext['everything'],
): Promise<readonly string[] | 'unreachable'> {
  try {
    const { networks } = await everything.guestDetailFromConfig(guest);
    return networks.map((card) => bareIp(card.ip)).filter((ip) => ip !== undefined);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.kind === 'not-found') return [];
    if (error.failure.kind === 'unavailable') return 'unreachable';
    throw error;
  }
}

export interface VmidWithAddress {
  readonly vmid: number;
  readonly address: GuestAddress;
}

/**
 * Takes the vmid that was asked for, else the one planned before, else the smallest free one whose address is free too.
 * One of `avoid` is taken only when there is no other.
 */
export async function chooseFreeVmid(
  wanted: number | undefined,
  taken: TakenAddresses,
  context: PlanContext,
  what: string,
  avoid: ReadonlySet<number> = new Set(),
): Promise<VmidWithAddress> {
  if (wanted !== undefined) return requireFreeVmid(wanted, taken, context, what);
  const before = previouslyPlannedVmid(context);
  if (before !== undefined && (await context.everything.vmidFree(before)) && freeAddressFor(before, taken, context)) {
    return requireFreeVmid(before, taken, context, what);
  }
  const [first, last] = vmidRange(context);
  const skip = new Set<number>();
  if (last !== undefined) {
    for (let vmid = first; vmid <= last; vmid += 1) if (!freeAddressFor(vmid, taken, context)) skip.add(vmid);
    if (skip.size === last - first + 1) {
      fail('conflict', {
        what,
        why: `No number from ${first} to ${last} has a free address`,
        next: 'destroy a container that is not needed, or an admin extends house.ct.range in the config',
      });
    }
  }
  for (const vmid of reservedVmids(context)) skip.add(vmid);
  const range = last === undefined ? undefined : ([first, last] as const);
  const nextVmidExcept = (excluded: ReadonlySet<number>) => context.everything.nextVmid(excluded, range);
  if (avoid.size > 0) {
    const neverUsed = await attempt(() => nextVmidExcept(skip.union(avoid)));
    if ('value' in neverUsed) return requireFreeVmid(neverUsed.value, taken, context, what);
  }
  return requireFreeVmid(await nextVmidExcept(skip), taken, context, what);
}

/** Returns the vmid of the guest that the approved plan creates, when the plan is made again before its run. */
export const previouslyPlannedVmid = ({ previous }: PlanContext): number | undefined =>
  previous && changesOfPlan(previous).find((change) => change.kind === 'create')?.vmid;

/** Returns the vmids that other requests have reserved on this cluster. */
export function reservedVmids({ reader, reserved }: PlanContext): ReadonlySet<number> {
  const vmids = new Set<number>();
  for (const reservation of reserved) {
    const [, cluster, vmid] = /^vmid\/(.+)\/(\d+)$/.exec(reservation) ?? [];
    if (cluster === reader.name) vmids.add(Number(vmid));
  }
  return vmids;
}

/** Proxmox's vmids start at 100. Where the vmid becomes an octet of the address, they end at 255. */
function vmidRange({ defaults }: PlanContext): readonly [number, number | undefined] {
  const [first, last] = defaults.ct.range ?? [100, undefined];
  if (!defaults.ct.address.includes('{vmid}')) return [first, last];
  return [first, Math.max(first, Math.min(last ?? LARGEST_IN_OCTET, LARGEST_IN_OCTET))];
}

function freeAddressFor(vmid: number, taken: TakenAddresses, context: PlanContext): GuestAddress | undefined {
  const address = deriveAddress(context.defaults.ct.address, vmid);
  if ('problem' in address || address.ip === context.defaults.ct.gateway || taken.byIp.has(address.ip))
    return undefined;
  if (context.reserved.has(`address/${context.reader.name}/${address.ip}`)) return undefined;
  return address;
}

async function requireFreeVmid(
  vmid: number,
  taken: TakenAddresses,
  context: PlanContext,
  what: string,
): Promise<VmidWithAddress> {
  const { defaults, reader, everything } = context;
  const next = 'leave vmid: out to get the next free one';
  const range = defaults.ct.range;
  if (range && (vmid < range[0] || vmid > range[1])) {
    const why = `New containers get a number from ${range[0]} to ${range[1]}, not ${vmid} (house.ct.range in the config)`;
    fail('bad-input', { what, why, next });
  }
  if (!(await everything.vmidFree(vmid))) fail('conflict', { what, why: `The number ${vmid} is taken`, next });
  assertNotReserved(context, `vmid/${reader.name}/${vmid}`, `the number ${vmid}`, what, next);
  const address = deriveAddress(defaults.ct.address, vmid);
  if ('problem' in address) {
    return fail('bad-input', { what, why: address.problem, next: `choose a number that fits ${defaults.ct.address}` });
  }
  const owner = taken.byIp.get(address.ip);
  if (owner) {
    const by = (await isVisible(owner, context)) ? `guest ${owner.vmid}` : 'another guest';
    fail('conflict', { what, why: `The address ${address.ip} is taken by ${by}`, next });
  }
  if (address.ip === defaults.ct.gateway) fail('conflict', { what, why: `${address.ip} is the gateway`, next });
  assertNotReserved(context, `address/${reader.name}/${address.ip}`, `the address ${address.ip}`, what, next);
  return { vmid, address };
}

/**
 * The bot chooses the MAC address itself, since a grant is bound to it before the container exists. Each request gets
 * another one, and keeps it when it is planned again.
 */
export function chooseMacAddress(
  vmid: number,
  hostname: string,
  { previous, reader, clock }: PlanContext<CtCreateIntent>,
): string {
  const before = previous?.intent.mac;
  if (before && previous?.target.vmid === vmid) return before;
  const hash = createHash('sha256').update(`${reader.name} ${vmid} ${hostname} ${clock.now()}`).digest('hex');
  return `BC:24:11:${hash.slice(0, 2)}:${hash.slice(2, 4)}:${hash.slice(4, 6)}`.toUpperCase();
}
