import type { ParsedCommand } from '../commands/parse.ts';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { ChatPlace } from '../core/chat.ts';
import { shownCommandName } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import type { PolicyResource } from '../core/policy.ts';
import type { ChatParts } from './dependencies.ts';

type ClusterParts = Pick<ChatParts, 'clusters' | 'config'>;

/** The cluster that a channel belongs to. */
export const clusterOfChannel = (
  { channel }: ChatPlace,
  { config }: Pick<ClusterParts, 'config'>,
): string | undefined => Object.entries(config.clusters).find(([, entry]) => entry.channels.includes(channel))?.[0];

/** The name of the bot's cluster, if it has exactly one. */
export function onlyClusterName(clusters: ChatParts['clusters']): string | undefined {
  if (clusters.size !== 1) return undefined;
  return [...clusters.keys()][0];
}

/** What the policies are asked about: the cluster, or the bot itself for a command that has none. */
export function clusterOrBot(cluster: string | undefined): PolicyResource {
  if (cluster === undefined) return { type: 'Bot' };
  return { type: 'Cluster', cluster };
}

/** The advice when the cluster is not clear. It names only clusters that the person may see anyway. */
export function howToNameCluster(visible: readonly string[]): string {
  if (visible.length === 0) return 'ask an admin for a role; {root}whoami shows yours';
  return `add cluster:${visible.join(' or cluster:')}`;
}

/**
 * The cluster that a command is for: the named one, else the channel's, else the only one that the person may see.
 * Returns undefined for a command that is for all clusters or needs none, and throws Failed if it is not clear.
 */
export function chooseCluster(
  parsed: ParsedCommand,
  place: ChatPlace,
  { clusters, config }: ClusterParts,
  listVisible: () => readonly string[],
): string | undefined {
  const ofChannel = clusterOfChannel(place, { config });
  const named = parsed.options[CLUSTER_OPTION]?.toLowerCase();
  if (named === 'all' && 'switchMode' in parsed.command) return undefined;
  if (named !== undefined && !clusters.has(named)) {
    fail('not-found', {
      what: `${shownCommandName(parsed.command)} was not run: no cluster ${named}`,
      why: 'The config names no such cluster',
      next: howToNameCluster(listVisible()),
    });
  }
  if (named !== undefined && ofChannel !== undefined && named !== ofChannel && 'plan' in parsed.command) {
    fail('bad-input', {
      what: `${shownCommandName(parsed.command)} was not run: wrong channel`,
      why: `This channel belongs to cluster ${ofChannel}, the command names ${named}`,
      next: `ask in a channel of ${named}`,
    });
  }
  const chosen = named ?? ofChannel ?? onlyClusterName(clusters);
  if (chosen !== undefined || parsed.command.needsCluster === false) return chosen;
  const visible = listVisible();
  if (isForEveryCluster(parsed) && visible.length > 0) return undefined;
  // A person who sees one cluster can mean no other.
  if (visible.length === 1) return visible[0];
  return fail('bad-input', {
    what: `${shownCommandName(parsed.command)} was not run: which cluster?`,
    why: 'There are several clusters',
    next: howToNameCluster(visible),
    parameters: { [CLUSTER_OPTION]: 'Which one? There are several clusters' },
  });
}

/** A command with an option is about one guest, or asks for more than one line for each cluster can say. */
const isForEveryCluster = ({ command, options }: ParsedCommand): boolean =>
  'everyCluster' in command && command.everyCluster === true && Object.keys(options).length === 0;
