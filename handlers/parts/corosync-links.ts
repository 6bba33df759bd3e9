import type { Membership } from '../../src/core/cluster.ts';
import type { Incident } from '../../src/core/incident.ts';
import type { QuorumFacts } from '../../src/core/nodes.ts';

/** Corosync links that are down while another one keeps the quorum. The API does not show them. */

export interface DownLink {
  readonly link: number;
  readonly says: string;
}

/** A peer that no link reaches is unreachable, which is not the fault of one link. */
export function linksDown(node: string, { links = [], members }: QuorumFacts, membership: Membership): DownLink[] {
  const reached = new Set(links.flatMap(({ peers }) => peers.flatMap((one) => (one.connected ? one.nodeid : []))));
  const nameOf = (nodeid: number) => {
    // Corosync names a node by its address.
    const called = members.find((member) => member.nodeid === nodeid)?.name;
    return membership.members.find(({ name, address }) => called && [name, address].includes(called))?.name ?? called;
  };
  return links.flatMap(({ link, peers }) => {
    const cut = peers.filter(({ nodeid, connected }) => !connected && reached.has(nodeid));
    if (cut.length === 0) return [];
    const names = cut.map(({ nodeid }) => nameOf(nodeid) ?? `node ${nodeid}`);
    const others = cut.length > 1 && cut.length === reached.size ? 'every other node' : names.join(', ');
    return { link, says: `Corosync link ${link} is DOWN between ${node} and ${others}.` };
  });
}

/** Monitoring asks every node, but minutes ago. So it counts only for links whose cuts `asked` cannot see now. */
export function linksAlerted(open: readonly Incident[], asked: string | undefined): DownLink[] {
  const all = open.flatMap(({ news }) => news).filter(({ kind }) => kind === 'link-down' || kind === 'link-up');
  const newest = new Map(all.map((news) => [news.incident, news]));
  return [...newest.values()].flatMap(({ phase, facts, text }) => {
    const pairs = Array.isArray(facts?.['between']) ? facts['between'] : [];
    const isSeenNow = pairs.some((pair) => asked !== undefined && String(pair).split('–').includes(asked));
    if (phase === 'ends' || isSeenNow) return [];
    return { link: Number(facts?.['link']), says: `${text.split('\n')[0]!}, as last seen.` };
  });
}
