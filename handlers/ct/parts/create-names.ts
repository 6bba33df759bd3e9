import { createHash } from 'node:crypto';
import { changesOf } from '../../../src/core/changes/of-step.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { type Address, bareIp, deriveAddress, LARGEST_IN_OCTET } from '../../parts/address.ts';
import { notReserved } from '../../parts/checks.ts';
import { attempt } from '../../parts/guests.ts';
import type { CreateIntent } from './create-intent.ts';

/** What a new container is called: its hostname, number and address, each unique over the cluster. */

/** Throws when the name is reserved, or in use by another guest than `own`. */
export async function freeHostname(hostname: string, context: PlanContext, what: string, own?: number): Promise<void> {
  const twin = (await context.everything.guests()).find(
    ({ name, vmid }) => name.toLowerCase() === hostname && vmid !== own,
  );
  if (twin) {
    const visible = await isVisible(twin, context);
    fail('conflict', {
      what,
      why: `The name ${hostname} is taken${visible ? ` by ${twin.type === 'lxc' ? 'CT' : 'VM'} ${twin.vmid} on ${twin.node}` : ''}`,
      next: 'choose another hostname',
    });
  }
  const name = `hostname/${context.reader.name}/${hostname}`;
  notReserved(
    context,
    name,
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
  /** IPv4 → vmid of the guest that has it. */
  readonly byIp: ReadonlyMap<string, Guest>;
  /** Nodes whose guests could not be read, since they are down. */
  readonly unread: readonly string[];
}

/** Fixed addresses of every guest; DHCP leases are not in Proxmox. */
export async function takenAddresses({ everything }: PlanContext): Promise<TakenAddresses> {
  const [guests, nodes] = await Promise.all([everything.guests(), everything.nodes()]);
  const up = new Set(nodes.filter((node) => node.online).map((node) => node.name));
  const unread = new Set(guests.filter((guest) => !up.has(guest.node)).map((guest) => guest.node));
  const readable = guests.filter((guest) => up.has(guest.node));
  const byIp = new Map<string, Guest>();
  const found = await fewAtOnce(readable, (guest) => addressesOf(guest, everything));
  for (const [index, addresses] of found.entries()) {
    const guest = readable[index]!;
    if (addresses === 'unreachable') unread.add(guest.node);
    else for (const ip of addresses) byIp.set(ip, guest);
  }
  return { byIp, unread: [...unread].sort() };
}

/** A node may go down between two answers; a guest destroyed meanwhile has no address any more. */
async function addressesOf(
  guest: Guest,
  everything: PlanContext['everything'],
): Promise<readonly string[] | 'unreachable'> {
  try {
    const { networks } = await everything.guestConfigured(guest);
    return networks.map((card) => bareIp(card.ip)).filter((ip) => ip !== undefined);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.kind === 'not-found') return [];
    if (error.failure.kind === 'unavailable') return 'unreachable';
    throw error;
  }
}

export interface Numbered {
  readonly vmid: number;
  readonly address: Address;
}

/**
 * The number asked for, the one planned before, or the smallest free one whose address is free too; one of `avoid` only
 * when there is no other.
 */
export async function chooseNumber(
  wanted: number | undefined,
  taken: TakenAddresses,
  context: PlanContext,
  what: string,
  avoid: ReadonlySet<number> = new Set(),
): Promise<Numbered> {
  if (wanted !== undefined) return checkedNumber(wanted, taken, context, what);
  const before = plannedNumber(context);
  if (before !== undefined && (await context.everything.vmidFree(before)) && addressOf(before, taken, context)) {
    return checkedNumber(before, taken, context, what);
  }
  const [first, last] = rangeOf(context);
  const skip = new Set<number>();
  if (last !== undefined) {
    for (let vmid = first; vmid <= last; vmid += 1) if (!addressOf(vmid, taken, context)) skip.add(vmid);
    if (skip.size === last - first + 1) {
      fail('conflict', {
        what,
        why: `No number from ${first} to ${last} has a free address`,
        next: 'destroy a container that is not needed, or an admin extends house.ct.range in the config',
      });
    }
  }
  for (const vmid of reservedNumbers(context)) skip.add(vmid);
  const range = last === undefined ? undefined : ([first, last] as const);
  const next = (without: ReadonlySet<number>) => context.everything.nextVmid(without, range);
  const unused = avoid.size > 0 ? await attempt(() => next(skip.union(avoid))) : undefined;
  const vmid = unused && 'value' in unused ? unused.value : await next(skip);
  return checkedNumber(vmid, taken, context, what);
}

/** That of the guest that the approved plan makes. */
export const plannedNumber = ({ previous }: PlanContext): number | undefined =>
  previous && changesOf(previous).find((change) => change.kind === 'create')?.vmid;

/** By other requests on this cluster. */
export function reservedNumbers({ reader, reserved }: PlanContext): ReadonlySet<number> {
  const matches = [...reserved].map((name) => /^vmid\/(.+)\/(\d+)$/.exec(name));
  return new Set(matches.flatMap((match) => (match?.[1] === reader.name ? [Number(match[2])] : [])));
}

/** Proxmox numbers start at 100; a number that becomes an octet ends at 255. */
function rangeOf({ defaults }: PlanContext): readonly [number, number | undefined] {
  const [first, last] = defaults.ct.range ?? [100, undefined];
  if (!defaults.ct.address.includes('{vmid}')) return [first, last];
  return [first, Math.max(first, Math.min(last ?? LARGEST_IN_OCTET, LARGEST_IN_OCTET))];
}

function addressOf(vmid: number, taken: TakenAddresses, context: PlanContext): Address | undefined {
  const address = deriveAddress(context.defaults.ct.address, vmid);
  if ('problem' in address || address.ip === context.defaults.ct.gateway || taken.byIp.has(address.ip))
    return undefined;
  return context.reserved.has(`address/${context.reader.name}/${address.ip}`) ? undefined : address;
}

async function checkedNumber(
  vmid: number,
  taken: TakenAddresses,
  context: PlanContext,
  what: string,
): Promise<Numbered> {
  const { defaults, reader, everything } = context;
  const range = defaults.ct.range;
  if (range && (vmid < range[0] || vmid > range[1])) {
    fail('bad-input', {
      what,
      why: `New containers get a number from ${range[0]} to ${range[1]}, not ${vmid} (house.ct.range in the config)`,
      next: 'leave vmid: out to get the next free one',
    });
  }
  if (!(await everything.vmidFree(vmid))) {
    fail('conflict', { what, why: `The number ${vmid} is taken`, next: 'leave vmid: out to get the next free one' });
  }
  const next = 'leave vmid: out to get the next free one';
  notReserved(context, `vmid/${reader.name}/${vmid}`, `the number ${vmid}`, what, next);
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
  notReserved(context, `address/${reader.name}/${address.ip}`, `the address ${address.ip}`, what, next);
  return { vmid, address };
}

/**
 * A network card of our own choice, since a grant is bound to it before the container is there. Other each time, and
 * the same when planned again.
 */
export function macFor(vmid: number, hostname: string, { previous, reader, clock }: PlanContext<CreateIntent>): string {
  const before = previous?.intent.mac;
  if (before && previous?.target.vmid === vmid) return before;
  const hash = createHash('sha256').update(`${reader.name} ${vmid} ${hostname} ${clock.now()}`).digest('hex');
  return `BC:24:11:${hash.slice(0, 2)}:${hash.slice(2, 4)}:${hash.slice(4, 6)}`.toUpperCase();
}
