import type { Member, Membership } from '../../src/core/cluster.ts';
import type { Site } from '../../src/core/command.ts';

/** How many more nodes may fail, whichever they are, before quorum is lost; 0 when it is lost already. */
export function spareNodes(membership: Membership): number {
  const votes = up(membership).map((member) => member.votes);
  votes.sort((a, b) => b - a);
  let present = membership.present;
  let spare = 0;
  for (const vote of votes) {
    present -= vote;
    if (present < membership.needed) break;
    spare += 1;
  }
  // The last node standing may not fail, even when a QDevice alone would still have the votes.
  return Math.min(spare, Math.max(0, votes.length - 1));
}

function up(membership: Membership): readonly Member[] {
  return membership.members.filter((member) => member.online);
}

/** One part of a cluster that a cut link would leave on its own, with the votes that are up there now. */
export interface Side {
  readonly name: string;
  readonly votes: number;
}

export interface Cut {
  readonly sides: readonly Side[];
  /** One line for people: what happens when the link between the sites fails. */
  readonly says: string;
  /** True when no side would keep quorum for certain. */
  readonly fatal: boolean;
}

const RESET = 'nodes with active HA guests reset within 60 s';

/**
 * What happens when every site is alone. Undefined with less than two sites in this cluster, or without quorum. Where a
 * QDevice stands is not in Proxmox's answers, so its vote is not given to any side.
 */
export function linkCut(membership: Membership, sites: readonly Site[]): Cut | undefined {
  const sides = sidesOf(membership, sites);
  if (sides.length < 2 || membership.present < membership.needed) return undefined;
  return { sides, ...foretell(membership, sides) };
}

function foretell(membership: Membership, sides: readonly Side[]): Pick<Cut, 'says' | 'fatal'> {
  const { needed } = membership;
  const fails =
    sides.length === 2
      ? `If the link ${sides.map(({ name }) => name).join('–')} fails`
      : `If the links between ${sides.map(({ name }) => name).join(', ')} fail`;
  const standing = sides.filter((side) => side.votes > 0);
  if (standing.length < 2)
    return { says: `${fails}, nothing changes: only ${standing[0]?.name ?? 'no site'} is up.`, fatal: false };
  const survivor = standing.find((side) => side.votes >= needed);
  if (survivor) {
    const others = standing.filter((side) => side !== survivor).map(({ name }) => name);
    const lose = others.length === 1 ? 'loses' : 'lose';
    return {
      says: `${fails}, ${survivor.name} keeps quorum. ${others.join(' and ')} ${lose} it, and ${RESET} there.`,
      fatal: false,
    };
  }
  const extra = membership.qdevice?.connected ? membership.qdevice.votes : 0;
  const withDevice = standing.filter((side) => side.votes + extra >= needed);
  if (withDevice.length > 0) {
    const perhaps = withDevice.map(({ name }) => name).join(' or ');
    return {
      says: `${fails}, only the side that the QDevice can reach keeps quorum: ${perhaps}. On the other side, ${RESET}.`,
      fatal: true,
    };
  }
  return { says: `${fails}, ${standing.length === 2 ? 'both' : 'all'} sides lose quorum, and ${RESET}.`, fatal: true };
}

/** Votes that are up, per site; nodes that no site names make a side of their own. */
function sidesOf(membership: Membership, sites: readonly Site[]): readonly Side[] {
  const siteOf = new Map(sites.flatMap((site) => site.nodes.map((node) => [node.toLowerCase(), site.name] as const)));
  const names = new Set<string>();
  const votes = new Map<string, number>();
  for (const member of membership.members) {
    const name = siteOf.get(member.name.toLowerCase()) ?? NOWHERE;
    names.add(name);
    votes.set(name, (votes.get(name) ?? 0) + (member.online ? member.votes : 0));
  }
  const order = [...sites.map((site) => site.name), NOWHERE].filter((name) => names.has(name));
  return order.map((name) => ({ name, votes: votes.get(name) ?? 0 }));
}

const NOWHERE = 'nodes without a site';
