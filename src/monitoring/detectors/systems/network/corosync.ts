import { someOf } from '../../guest-names.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Findings, type NetworkMemory, newest, nodesOf } from './memory.ts';

/** The latency of each corosync link. Its cuts are only shown: `corosync-links.ts` posts them. */

/** Milliseconds: what Proxmox asks for, and where it expects trouble (pvecm.adoc). */
const WANTED = 5;
const SLOW = 10;
const FAST_AGAIN = 8;

export function judgeCorosync(memory: NetworkMemory, scene: Scene): Findings[] {
  const { nodes } = scene.world;
  const all = lastGood(memory.corosync, scene)
    .filter(({ node }) => nodes[node]?.online !== false)
    .flatMap(({ facts, ...seen }) => facts.map((one) => ({ ...one, ...seen, ms: (one.microseconds ?? 0) / 1000 })));
  const away = Object.keys(nodes).filter((node) => !nodes[node]!.online);
  const allSlow = all.filter(({ link, ms }) => ms > (memory.slow.includes(link) ? FAST_AGAIN : SLOW));
  memory.slow = [...new Set(allSlow.map(({ link }) => link))];
  return [...Map.groupBy(all, ({ link }) => link)].map(([link, ends]) => {
    const subject = `Corosync link ${link}`;
    const key = `network/corosync/${link}`;
    const worst = ends.reduce((a, b) => (b.ms > a.ms ? b : a));
    const takes = `up to ${worst.ms.toFixed(1)} ms`;
    const slow = allSlow.filter((end) => end.link === link);
    const cut = ends.filter((end) => end.cut > 0);
    const alone = cut.filter(({ microseconds }) => microseconds === null);
    const isSlow = {
      key: `${key}/slow`,
      severity: 'warning',
      brief: `${subject} SLOW`,
      title: `${subject} SLOW: over ${SLOW} ms`,
      means: [
        `It takes ${takes} from ${worst.node}; Proxmox needs under ${WANTED} ms.`,
        'Nodes may lose quorum, and those with active HA guests then reset.',
      ],
      next: 'check whether backups, migrations or storage use this link.',
      nodes: nodesOf(slow),
      seenAt: newest(slow),
      after: 600,
      subject,
      over: `${subject} is no longer slow`,
    } as const;
    const isCut = {
      key: `${key}/cut`,
      severity: 'warning',
      brief: `${subject} DOWN`,
      title: `${subject} DOWN at ${someOf(nodesOf(alone.length > 0 ? alone : cut), 3)}`,
      means: ['The cluster still works over another link.'],
      next: `repair link ${link} before that one fails too.`,
      seenAt: newest(cut),
      after: 'shown',
      subject,
      over: `${subject} works again`,
    } as const;
    const advice = {
      key: `${key}/latency`,
      says: `${subject} takes more than the ${WANTED} ms that Proxmox needs.`,
      next: 'give corosync a network of its own.',
    };
    // A node reports its slowest peer, so the link looks fast as soon as that peer is gone.
    const unseen = someOf([...away, ...nodesOf(alone.length > 0 ? alone : cut)], 3);
    return {
      proves: (ending, about) => ending === isSlow.key && !unseen && about.every((one) => nodesOf(ends).includes(one)),
      ended: unseen ? { [isSlow.key]: `${subject} at ${unseen}; it is not slow elsewhere` } : {},
      troubles: [...(cut.length > 0 ? [isCut] : []), ...(slow.length > 0 ? [isSlow] : [])],
      lines: alone.length < ends.length ? [`${subject}: ${takes}.`] : [],
      advice: worst.ms > WANTED ? [advice] : [],
    };
  });
}
