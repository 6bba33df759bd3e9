import type { ClusterMember, Membership } from '../../../src/core/cluster/cluster.ts';
import type { ClusterSite } from '../../../src/core/commands/command.ts';

/** How many more nodes may fail, whichever they are, before quorum is lost; 0 when it is lost already. */
export function nodesThatMayFail(membership: Membership): number {
  const votes = onlineMembers(membership).map((member) => member.votes);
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

function onlineMembers(membership: Membership): readonly ClusterMember[] {
  return membership.members.filter((member) => member.online);
}

/** One part of a cluster that a cut link would leave on its own, with the votes that are up there now. */
export interface LinkCutSide {
  readonly name: string;
  readonly votes: number;
}

export interface LinkCutForecast {
  readonly sides: readonly LinkCutSide[];
  /** This line tells people what happens when the link between the sites fails. */
  readonly says: string;
  /** True when no side would keep quorum for certain, or more than one would. */
  readonly fatal: boolean;
}

export const NODES_RESET = 'nodes with active HA guests reset within 60 s';

/**
 * Forecasts what happens if the link between the `sites` fails. It returns undefined with fewer than two of them, or
 * without quorum. Proxmox does not say where a QDevice stands, so its vote is not given to any side.
 */
export function forecastLinkCut(
  membership: Membership,
  sites: readonly ClusterSite[],
  mayReset = true,
): LinkCutForecast | undefined {
  const sides = sidesOf(membership, sites);
  if (sides.length < 2 || membership.present < membership.needed) return undefined;
  return { sides, ...forecastOutcome(membership, sides, mayReset) };
}

function forecastOutcome(
  membership: Membership,
  sides: readonly LinkCutSide[],
  mayReset: boolean,
): Pick<LinkCutForecast, 'says' | 'fatal'> {
  const { needed } = membership;
  const effect = mayReset ? NODES_RESET : 'nothing can be changed';
  const ifLinkFails = describeCut(sides);
  const sidesUp = sides.filter((side) => side.votes > 0);
  if (sidesUp.length < 2)
    return { says: `${ifLinkFails}, nothing changes: only ${sidesUp[0]?.name ?? 'no site'} is up.`, fatal: false };
  const [survivor, rival] = sidesUp.filter((side) => side.votes >= needed);
  if (rival) return { says: `${ifLinkFails}, both sides keep quorum, and a guest may run twice.`, fatal: true };
  if (survivor) {
    const others = sidesUp.filter((side) => side !== survivor).map(({ name }) => name);
    const lose = others.length === 1 ? 'loses' : 'lose';
    return {
      says: `${ifLinkFails}, ${survivor.name} keeps quorum. ${others.join(' and ')} ${lose} it, and ${effect} there.`,
      fatal: false,
    };
  }
  const qdeviceVotes = membership.qdevice?.connected ? membership.qdevice.votes : 0;
  const withDevice = sidesUp.filter((side) => side.votes + qdeviceVotes >= needed);
  if (withDevice.length > 0) {
    const candidates = withDevice.map(({ name }) => name).join(' or ');
    return {
      says: `${ifLinkFails}, only the side that the QDevice can reach keeps quorum: ${candidates}. On the other side, ${effect}.`,
      fatal: true,
    };
  }
  const all = sidesUp.length === 2 ? 'both' : 'all';
  return { says: `${ifLinkFails}, ${all} sides lose quorum, and ${effect}.`, fatal: true };
}

function describeCut(sides: readonly LinkCutSide[]): string {
  const names = sides.map(({ name }) => name);
  if (names.length === 2) return `If the link ${names.join('–')} fails`;
  return `If the links between ${names.join(', ')} fail`;
}

/** Counts the votes that are up at each site. Nodes that no site names make a side of their own. */
function sidesOf(membership: Membership, sites: readonly ClusterSite[]): readonly LinkCutSide[] {
  const siteOf = new Map(sites.flatMap((site) => site.nodes.map((node) => [node.toLowerCase(), site.name] as const)));
  const votes = new Map<string, number>();
  for (const member of membership.members) {
    const name = siteOf.get(member.name.toLowerCase()) ?? NO_SITE;
    const votesUp = member.online ? member.votes : 0;
    votes.set(name, (votes.get(name) ?? 0) + votesUp);
  }
  const order = [...sites.map((site) => site.name), NO_SITE].filter((name) => votes.has(name));
  return order.map((name) => ({ name, votes: votes.get(name) ?? 0 }));
}

const NO_SITE = 'nodes without a site';
