import { z } from 'zod';
import type { Detector, News, Observation } from '../../core/news.ts';
import { flag, num } from '../../core/pve/answers/fields.ts';
import { duration } from '../../core/text/format.ts';
import { memberRows } from './ha/answers.ts';
import { entries } from './read.ts';

/**
 * Corosync links that are cut while others still hold the cluster together: quorum says nothing of it, and the next cut
 * takes a node away. Only the nodes themselves tell, over SSH.
 */

/** One look: what each node that could be asked answered to `quorum.facts`, by node. */
export const QUORUM_FACTS = 'ssh:quorum.facts';
const STATUS = '/cluster/status';

/** Looks in a row before a cut is news: links come back by themselves within seconds. */
const LOOKS = 2;
/** Seconds until the second look. */
const SOON = 30;

interface Cut {
  readonly link: number;
  /** Both ends, sorted. */
  readonly between: readonly [string, string];
  readonly since: number;
  readonly looks: number;
}

export interface LinksMemory {
  /** Corosync's node ids. */
  names: Record<string, string>;
  /** By `1 ovh1 ovh2`. */
  cuts: Record<string, Cut>;
  /** By link: what was told, and since when. `gone`: the link or a node of a cut was removed, and so never mended. */
  told: Record<string, { readonly startedAt: number; readonly where: string; readonly gone?: true }>;
}

export const linksDetector: Detector<LinksMemory> = {
  name: 'links',
  blank: { names: {}, cuts: {}, told: {} },
  wants: (endpoint) => endpoint === QUORUM_FACTS || endpoint === STATUS,
  see(before, observation, { cluster }) {
    if (observation.status !== 200) return { memory: before, news: [] };
    if (observation.endpoint === STATUS) return { memory: membersAfter(before, observation), news: [] };
    const kept = linksAfter(before, observation);
    const memory = { ...kept, cuts: cutsAfter(kept, observation), told: { ...kept.told } };
    return { memory, news: judged(memory, observation).map((news) => ({ ...news, cluster })) };
  },
};

/** A node that left the cluster takes its cuts along. */
function membersAfter(memory: LinksMemory, { data }: Observation): LinksMemory {
  const told = memberRows(data).filter(({ nodeid }) => nodeid !== undefined);
  const names = Object.fromEntries(told.map((row) => [String(row.nodeid), row.name]));
  if (told.length === 0 || JSON.stringify(names) === JSON.stringify(memory.names)) return memory;
  const there = new Set(Object.values(names));
  return { ...without(memory, ({ between }) => !between.every((node) => there.has(node))), names };
}

/** A link that was taken out of the config is in no node's list. */
function linksAfter(memory: LinksMemory, { data }: Observation): LinksMemory {
  const listed = new Set(entries(reader, data).flatMap(([, { links }]) => links.map(({ link }) => link)));
  return listed.size === 0 ? memory : without(memory, ({ link }) => !listed.has(link));
}

function without(memory: LinksMemory, isGone: (cut: Cut) => boolean): LinksMemory {
  const { gone = [], kept = [] } = Object.groupBy(Object.entries(memory.cuts), ([, cut]) =>
    isGone(cut) ? 'gone' : 'kept',
  );
  const told = { ...memory.told };
  for (const [, { link }] of gone) if (told[link]) told[link] = { ...told[link], gone: true };
  return { ...memory, cuts: Object.fromEntries(kept), told };
}

const reader = z.object({
  quorate: z.literal(true),
  links: z.array(z.object({ link: num, peers: z.array(z.object({ nodeid: num, connected: flag })) })),
});

/** Who is reached over no link at all is dead or cut off, which others tell; his links stay as they were. */
function cutsAfter({ cuts, names }: LinksMemory, { data, at }: Observation): LinksMemory['cuts'] {
  const seen = new Map<string, Pick<Cut, 'link' | 'between'> & { readonly connected: boolean }>();
  for (const [from, { links }] of entries(reader, data)) {
    const reached = new Set(links.flatMap(({ peers }) => peers.flatMap((one) => (one.connected ? [one.nodeid] : []))));
    for (const { link, peers } of links)
      for (const { nodeid, connected } of peers) {
        const to = names[nodeid];
        if (to === undefined || !reached.has(nodeid)) continue;
        const between: Cut['between'] = from < to ? [from, to] : [to, from];
        const key = [link, ...between].join(' ');
        // It works only if both ends say so.
        seen.set(key, { link, between, connected: connected && (seen.get(key)?.connected ?? true) });
      }
  }
  const next = { ...cuts };
  for (const [key, { link, between, connected }] of seen) {
    const known = next[key];
    if (connected) delete next[key];
    else next[key] = { link, between, since: Math.min(known?.since ?? at, at), looks: (known?.looks ?? 0) + 1 };
  }
  return next;
}

type Untold = Omit<News, 'cluster'>;

function judged(memory: LinksMemory, { at }: Observation): Untold[] {
  const cuts = Object.values(memory.cuts);
  const links = new Set([...cuts.map(({ link }) => String(link)), ...Object.keys(memory.told)]);
  return [...links].sort().flatMap((link) => {
    const mine = cuts.filter((cut) => String(cut.link) === link);
    if (mine.length === 0) return whole(memory, link, at);
    const sure = mine.filter(({ looks }) => looks >= LOOKS);
    return sure.length === 0 ? [] : down(memory, link, sure, at);
  });
}

function whole(memory: LinksMemory, link: string, at: number): Untold[] {
  const { startedAt, where, gone } = memory.told[link]!;
  delete memory.told[link];
  return [
    {
      kind: 'link-up',
      severity: 'info',
      incident: `link/${link}`,
      phase: 'ends',
      at,
      startedAt,
      endedAt: at,
      ...(gone && { unseen: gone }),
      text: gone
        ? `Corosync link ${link} ${where}: the link or a node was removed`
        : `Corosync link ${link} works again, after ${duration(at - startedAt)}`,
    },
  ];
}

function down(memory: LinksMemory, link: string, sure: readonly Cut[], at: number): Untold[] {
  const { where, nodes } = placeOf(sure, Object.values(memory.names));
  const told = memory.told[link];
  if (told?.where === where) return [];
  const startedAt = told?.startedAt ?? Math.min(...sure.map(({ since }) => since));
  memory.told[link] = { ...told, startedAt, where };
  return [
    {
      kind: 'link-down',
      severity: 'warning',
      incident: `link/${link}`,
      phase: told ? 'goes-on' : 'opens',
      ...(nodes.length === 1 ? { node: nodes[0]! } : { nodes }),
      parts: nodes,
      at,
      startedAt,
      text: [
        `Corosync link ${link} DOWN ${where}`,
        'The cluster still works over another link.',
        `Next: repair link ${link} before that one fails too.`,
      ].join('\n'),
      facts: { link: Number(link), nodes, between: sure.map(({ between }) => between.join('–')) },
    },
  ];
}

/** A cable is cut at the node that reaches nobody over it; a switch, where that is true of everybody. */
function placeOf(cuts: readonly Cut[], members: readonly string[]) {
  const at = [...new Set(cuts.flatMap(({ between }) => between))].sort();
  const alone = at.filter((node) => cuts.filter(({ between }) => between.includes(node)).length === members.length - 1);
  if (alone.length === members.length && members.length > 2) return { where: 'on every node', nodes: at };
  if (alone.length > 0 && members.length > 2) return { where: `at ${alone.join(', ')}`, nodes: alone };
  return { where: `between ${cuts.map(({ between }) => between.join(' and ')).join(', ')}`, nodes: at };
}

/** How often the nodes are asked, seconds: sooner while nobody can be sure of a cut. */
export function linksEvery(parts: Readonly<Record<string, object>>, calm: number): number {
  const { cuts = {} } = (parts[linksDetector.name] ?? {}) as Partial<LinksMemory>;
  return Object.values(cuts).some(({ looks }) => looks < LOOKS) ? Math.min(SOON, calm) : calm;
}
