import { z } from 'zod';
import { type Detector, NO_LONGER_SEEN, type Observation, PROVEN_WELL } from '../../core/news.ts';
import { flag, num } from '../../core/pve/answers/fields.ts';
import { formatDuration } from '../../core/text/format.ts';
import { clusterMemberRows } from './ha/answers.ts';
import { readableEntries } from './read-answers.ts';
import { type DetectedNews, stepInPlace } from './step.ts';

/**
 * Detects corosync links that are cut while others still hold the cluster together. Quorum does not show that, and the
 * next cut takes a node away. Only the nodes themselves know it, and are asked over SSH.
 */

/** An observation of this endpoint holds, by node, what each reachable node answered to `quorum.facts`. */
export const QUORUM_FACTS_ENDPOINT = 'ssh:quorum.facts';
const CLUSTER_STATUS = '/cluster/status';

/** A cut is news only after this many polls in a row, since links come back by themselves within seconds. */
const POLLS_TO_CONFIRM = 2;
/** The poll that confirms a cut follows after this many seconds. */
const CONFIRM_AFTER = 30;

interface Cut {
  readonly link: number;
  /** These are the nodes at its two ends, sorted. */
  readonly between: readonly [string, string];
  readonly since: number;
  /** This counts the polls in a row that showed it. */
  readonly looks: number;
}

interface LinkAlert {
  readonly startedAt: number;
  /** These are the words that say where it is cut, such as `at ovh2`. */
  readonly where: string;
  /** The link or a node of a cut was removed, so the cut was never repaired. */
  readonly gone?: true;
}

export interface CorosyncLinksMemory {
  /** These are the names of the nodes, by corosync's node id. */
  names: Record<string, string>;
  /** A key names the link and both nodes: `1 ovh1 ovh2`. */
  cuts: Record<string, Cut>;
  /** These are the open alerts, by link. */
  told: Record<string, LinkAlert>;
}

const QuorateNodeLinks = z.object({
  quorate: z.literal(true),
  links: z.array(z.object({ link: num, peers: z.array(z.object({ nodeid: num, connected: flag })) })),
});

export const corosyncLinksDetector: Detector<CorosyncLinksMemory> = {
  name: 'links',
  initialMemory: { names: {}, cuts: {}, told: {} },
  readsEndpoint: (endpoint) => endpoint === QUORUM_FACTS_ENDPOINT || endpoint === CLUSTER_STATUS,
  readAnswer(before, observation, world) {
    if (observation.status !== 200) return { memory: before, news: [] };
    if (observation.endpoint === CLUSTER_STATUS) return { memory: withMembers(before, observation), news: [] };
    const pruned = withoutRemovedLinks(before, observation);
    const updated = { ...pruned, cuts: updatedCuts(pruned, observation), told: { ...pruned.told } };
    return stepInPlace(updated, world, (memory) => updateAlerts(memory, observation.at));
  },
};

/** A node that left the cluster takes its cuts along. */
function withMembers(memory: CorosyncLinksMemory, { data }: Observation): CorosyncLinksMemory {
  const members = clusterMemberRows(data).filter(({ nodeid }) => nodeid !== undefined);
  const names = Object.fromEntries(members.map((row) => [String(row.nodeid), row.name]));
  if (members.length === 0 || JSON.stringify(names) === JSON.stringify(memory.names)) return memory;
  const memberNames = new Set(Object.values(names));
  return { ...withoutCuts(memory, ({ between }) => !between.every((node) => memberNames.has(node))), names };
}

/** A link that was taken out of the config is in no node's list. */
function withoutRemovedLinks(memory: CorosyncLinksMemory, { data }: Observation): CorosyncLinksMemory {
  const listed = new Set(
    readableEntries(QuorateNodeLinks, data).flatMap(([, { links }]) => links.map(({ link }) => link)),
  );
  if (listed.size === 0) return memory;
  return withoutCuts(memory, ({ link }) => !listed.has(link));
}

function withoutCuts(memory: CorosyncLinksMemory, isRemoved: (cut: Cut) => boolean): CorosyncLinksMemory {
  const cuts = { ...memory.cuts };
  const alerts = { ...memory.told };
  for (const [key, cut] of Object.entries(memory.cuts)) {
    if (!isRemoved(cut)) continue;
    delete cuts[key];
    const alert = alerts[cut.link];
    if (alert) alerts[cut.link] = { ...alert, gone: true };
  }
  return { ...memory, cuts, told: alerts };
}

type Connection = Pick<Cut, 'link' | 'between'> & { readonly connected: boolean };

/** A peer that is reached over no link at all is left out: it is off or cut off, which other detectors report. */
function readConnections(data: unknown, names: CorosyncLinksMemory['names']): Map<string, Connection> {
  const connections = new Map<string, Connection>();
  for (const [from, { links }] of readableEntries(QuorateNodeLinks, data)) {
    const connectedPeers = links.flatMap(({ peers }) => peers).filter(({ connected }) => connected);
    const reachedIds = new Set(connectedPeers.map(({ nodeid }) => nodeid));
    for (const { link, peers } of links) {
      for (const { nodeid, connected } of peers) {
        const to = names[nodeid];
        if (to === undefined || !reachedIds.has(nodeid)) continue;
        const between: Cut['between'] = from < to ? [from, to] : [to, from];
        const key = [link, ...between].join(' ');
        // A connection works only if both ends say so.
        const worksForOtherEnd = connections.get(key)?.connected ?? true;
        connections.set(key, { link, between, connected: connected && worksForOtherEnd });
      }
    }
  }
  return connections;
}

function updatedCuts(memory: CorosyncLinksMemory, { data, at }: Observation): CorosyncLinksMemory['cuts'] {
  const cuts = { ...memory.cuts };
  for (const [key, { link, between, connected }] of readConnections(data, memory.names)) {
    const previous = cuts[key];
    if (connected) delete cuts[key];
    else cuts[key] = { link, between, since: Math.min(previous?.since ?? at, at), looks: (previous?.looks ?? 0) + 1 };
  }
  return cuts;
}

function updateAlerts(memory: CorosyncLinksMemory, at: number): DetectedNews[] {
  const allCuts = Object.values(memory.cuts);
  const links = new Set([...allCuts.map(({ link }) => String(link)), ...Object.keys(memory.told)]);
  const news: DetectedNews[] = [];
  for (const link of [...links].sort()) {
    const cuts = allCuts.filter((cut) => String(cut.link) === link);
    const confirmedCuts = cuts.filter(({ looks }) => looks >= POLLS_TO_CONFIRM);
    const alert = memory.told[link];
    if (confirmedCuts.length > 0) {
      news.push(...reportLinkDown(memory, link, confirmedCuts, at));
    } else if (alert && cuts.length === 0) {
      delete memory.told[link];
      news.push(linkUpNews(link, alert, at));
    }
  }
  return news;
}

function linkUpNews(link: string, { startedAt, where, gone }: LinkAlert, at: number): DetectedNews {
  const end = {
    kind: 'link-up',
    severity: 'info',
    incident: `link/${link}`,
    ...PROVEN_WELL,
    at,
    startedAt,
    endedAt: at,
  } as const;
  if (gone)
    return { ...end, ...NO_LONGER_SEEN, text: `Corosync link ${link} ${where}: the link or a node was removed` };
  return { ...end, text: `Corosync link ${link} works again, after ${formatDuration(at - startedAt)}` };
}

function reportLinkDown(memory: CorosyncLinksMemory, link: string, cuts: readonly Cut[], at: number): DetectedNews[] {
  const { where, nodes } = locateCuts(cuts, Object.values(memory.names));
  const alert = memory.told[link];
  if (alert?.where === where) return [];
  const startedAt = alert?.startedAt ?? Math.min(...cuts.map(({ since }) => since));
  memory.told[link] = { ...alert, startedAt, where };
  const concerned = nodes.length === 1 ? { node: nodes[0] } : { nodes };
  return [
    {
      kind: 'link-down',
      severity: 'warning',
      incident: `link/${link}`,
      phase: alert ? 'goes-on' : 'opens',
      ...concerned,
      parts: nodes,
      at,
      startedAt,
      text: [
        `Corosync link ${link} DOWN ${where}`,
        'The cluster still works over another link.',
        `Next: repair link ${link} before that one fails too.`,
      ].join('\n'),
      facts: { link: Number(link), nodes, between: cuts.map(({ between }) => between.join('–')) },
    },
  ];
}

/** A node that reaches no other over the link has a bad cable. Where that is true of every node, it is the switch. */
function locateCuts(cuts: readonly Cut[], members: readonly string[]): { where: string; nodes: string[] } {
  const affected = [...new Set(cuts.flatMap(({ between }) => between))].sort();
  const cutsAt = (node: string) => cuts.filter(({ between }) => between.includes(node));
  const isolated = affected.filter((node) => cutsAt(node).length === members.length - 1);
  if (isolated.length === members.length && members.length > 2) return { where: 'on every node', nodes: affected };
  if (isolated.length > 0 && members.length > 2) return { where: `at ${isolated.join(', ')}`, nodes: isolated };
  return { where: `between ${cuts.map(({ between }) => between.join(' and ')).join(', ')}`, nodes: affected };
}

/** Returns the seconds between two polls of the links, which are fewer while a cut is not confirmed yet. */
export function corosyncPollInterval(memories: Readonly<Record<string, object>>, usualInterval: number): number {
  const { cuts = {} } = (memories[corosyncLinksDetector.name] ?? {}) as Partial<CorosyncLinksMemory>;
  const hasUnconfirmedCut = Object.values(cuts).some(({ looks }) => looks < POLLS_TO_CONFIRM);
  return hasUnconfirmedCut ? Math.min(CONFIRM_AFTER, usualInterval) : usualInterval;
}
