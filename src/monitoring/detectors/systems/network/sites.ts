import { SITE_LINK_CUT } from '../../../../core/systems.ts';
import type { Site } from '../../../../core/where.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene } from '../system.ts';
import { neighbours } from './frames.ts';
import { type Findings, type NetworkMemory, newest } from './memory.ts';

/**
 * A provider's port stays up when the far site is gone, and to the cluster a cut looks like dead nodes. It is the link if
 * both sides still answer the bot, and neither the other.
 */

interface Side extends Site {
  /** Two of its nodes ping and are pinged; those that the cluster has lost, where it has lost all. */
  readonly speakers: readonly string[];
}

function sidesOf({ ips }: NetworkMemory, { world: { nodes, limits } }: Scene): Side[] {
  const withAgent = new Set(limits.withAgent);
  return limits.sites.flatMap((site) => {
    const known = site.nodes.filter((node) => ips[node] && nodes[node] && withAgent.has(node));
    const online = known.filter((node) => nodes[node]!.online);
    return known.length > 0 ? [{ ...site, speakers: (online.length > 0 ? online : known).slice(0, 2) }] : [];
  });
}

/** By node, addresses. */
export function siteTargets(memory: NetworkMemory, scene: Scene): Map<string, string[]> {
  const sides = sidesOf(memory, scene);
  return new Map(
    sides.flatMap(({ speakers }, place) => {
      const far = neighbours(sides, place).flatMap((side) => side.speakers.map((node) => memory.ips[node]!));
      return far.length > 0 ? speakers.map((node) => [node, far] as const) : [];
    }),
  );
}

function pingsOf(memory: NetworkMemory, from: Side, to: Side) {
  const far = new Set(to.nodes.map((node) => memory.ips[node]));
  return from.speakers.flatMap((node) => {
    const { good, failed } = memory.pings[node] ?? {};
    return (good?.facts ?? [])
      .filter((one) => far.has(one.address) && !one.from)
      .map(({ address, result }) => ({
        at: good!.at,
        isCurrent: !failed,
        passes: result === 'ok',
        hasPassed: memory.answered[`${node} ${address}`],
      }))
      .filter(({ passes, isCurrent }) => isCurrent || !passes);
  });
}

function linkOf(memory: NetworkMemory, one: Side, other: Side, { world: { nodes } }: Scene) {
  const ways = [pingsOf(memory, one, other), pingsOf(memory, other, one)];
  const pings = ways.flat();
  const lost = [...one.nodes, ...other.nodes].filter((node) => nodes[node]?.online === false);
  const works = pings.some(({ passes }) => passes);
  return {
    name: `${one.name}–${other.name}`,
    lost,
    works,
    isSilent: pings.length > 0 && !works && (lost.length > 0 || pings.some(({ hasPassed }) => hasPassed)),
    bothRun: ways.every((way) => way.some(({ isCurrent }) => isCurrent)),
    at: newest(pings),
  };
}

export function judgeSites(memory: NetworkMemory, scene: Scene): Findings {
  const sides = sidesOf(memory, scene);
  const starts = sides.length > 2 ? sides : sides.slice(0, -1);
  const links = starts.map((side, place) => linkOf(memory, side, sides[(place + 1) % sides.length]!, scene));
  const silent = links.filter(({ isSilent }) => isSilent);
  const cut = silent.filter(({ bothRun }) => bothRun);
  // What is not proved does not count towards the wait: the nodes of a site that boots do not answer at once.
  memory.siteCut = cut.length > 0 || (memory.siteCut && silent.length > 0);
  const parts = (cut.length > 0 ? cut : silent).map(({ name }) => name);
  const names = parts.join(', ');
  const working = links.filter(({ works }) => works).map(({ name }) => name);
  const trouble = {
    key: SITE_LINK_CUT,
    severity: 'critical',
    brief: 'Site link CUT',
    title: `Site link CUT: ${names}`,
    means: [
      'Nodes on both sides run, but do not reach each other.',
      'Their guests may still run: do not start them elsewhere.',
    ],
    next: 'check the line between the sites, or call its provider.',
    parts,
    about: parts,
    seenAt: newest(silent),
    after: cut.length > 0 ? 30 : 'shown',
    subject: `link ${names}`,
    over: `Site link ${names} works again`,
    nature: 'wire',
  } as const;
  return {
    troubles: memory.siteCut ? [trouble] : [],
    proves: (key, about) => key === SITE_LINK_CUT && working.length > 0 && about.every((one) => working.includes(one)),
    lines: links
      .filter(({ works }) => works)
      .map(
        ({ name, lost }) =>
          `Site link ${name} works${lost.length > 0 ? `: it is not why the cluster lost ${someOf(lost, 3)}` : ''}.`,
      ),
    unknown: links.flatMap(({ name, at, works, isSilent, bothRun }) => {
      if (works || at === 0 || (isSilent && bothRun)) return [];
      return `Site link ${name}: ${isSilent ? 'one side answers nobody, so the link or its nodes may be down' : 'no ping was ever answered'}`;
    }),
  };
}
