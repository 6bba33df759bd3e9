import { checkOptions, type ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { ALL_CLUSTERS, type ChangeCommand, shownCommandName } from '../../core/commands/command.ts';
import { fail } from '../../core/failure.ts';
import type { PolicyResource } from '../../core/people/policy.ts';
import { storedRecords } from '../../core/store/kept-records.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import type { ChatParts } from '../dependencies.ts';
import type { Asker } from './cluster-contents.ts';
import { addressSearchOf, findGuestByAddress } from './find-by-address.ts';
import { type ClusterChoice, findClusterByName, findClusterOutsideChannel } from './find-by-name.ts';
import { namedTargets } from './named-targets.ts';
import { failWhichCluster, howToNameCluster } from './which-cluster.ts';

export const clusterOfChannel = ({ channel }: ChatPlace, { config }: Pick<ChatParts, 'config'>): string | undefined =>
  Object.entries(config.clusters).find(([, entry]) => entry.channels.includes(channel))?.[0];

export function onlyClusterName(clusters: ChatParts['clusters']): string | undefined {
  if (clusters.size !== 1) return undefined;
  return [...clusters.keys()][0];
}

/** What the policies are asked about: the cluster, or the bot itself for a command that has none. */
export function clusterOrBot(cluster: string | undefined): PolicyResource {
  if (cluster === undefined) return { type: 'Bot' };
  return { type: 'Cluster', cluster };
}

/**
 * The cluster that a command is for: the named one, else the channel's, else the one that has the guest or node that it
 * names. There is none for a command that is for all clusters or needs none. It throws Failed if that is not clear.
 */
export async function chooseCluster(parsed: ParsedCommand, asker: Asker, parts: ChatParts): Promise<ClusterChoice> {
  const { command, options } = parsed;
  const named = options[CLUSTER_OPTION]?.toLowerCase();
  const isForAll = named === ALL_CLUSTERS && ('switchMode' in command || !parts.clusters.has(named));
  const cluster = named === undefined || isForAll ? undefined : checkNamedCluster(named, parsed, asker, parts);
  const ofChannel = isForAll ? undefined : clusterOfChannel(asker.place, parts);
  const addressSearch = addressSearchOf(parsed);
  if (addressSearch) {
    const visible = parts.planning.visibleClusters(asker.person, asker.place);
    const searched = visible.filter((name) => cluster === undefined || name === cluster);
    return findGuestByAddress(addressSearch, searched, ofChannel, asker, parts);
  }
  if (cluster !== undefined) return { cluster };
  const only = onlyClusterName(parts.clusters);
  if (command.needsCluster === false) return { cluster: isForAll ? undefined : (ofChannel ?? only) };
  if (only !== undefined) return { cluster: only };
  if (isForAll && command.risk !== 'read' && !('spansClusters' in command)) failForOneCluster(parsed);
  return chooseAmongSeveral(parsed, { isForAll, ofChannel }, asker, parts);
}

async function chooseAmongSeveral(
  parsed: ParsedCommand,
  { isForAll, ofChannel }: { readonly isForAll: boolean; readonly ofChannel: string | undefined },
  asker: Asker,
  parts: ChatParts,
): Promise<ClusterChoice> {
  const { command } = parsed;
  const visible = parts.planning.visibleClusters(asker.person, asker.place);
  const targets = namedTargets(parsed);
  if (ofChannel !== undefined) return findClusterOutsideChannel(ofChannel, { parsed, targets, visible, asker }, parts);
  // A person who sees one cluster can mean no other.
  if (visible.length === 1) return { cluster: visible[0] };
  if (visible.length === 0) return failWhichCluster(parsed, visible);
  // What is wrong in any cluster is said first.
  const values = checkOptions(parsed, commandPrefixAt(asker.place, parts.config));
  if (command.options['id']?.completes === 'incident' && typeof values['id'] === 'string') {
    const alert = await parts.store.incident(values['id']);
    // The command itself says that there is no such alert.
    return { cluster: visible.find((name) => name === alert?.cluster) ?? visible[0] };
  }
  if ('plan' in command && (isForAll || command.findClusters)) {
    const concerned = await command.findClusters?.(values as never, storedRecords(parts.store));
    const candidates = visible.filter((name) => concerned?.includes(name) ?? true);
    return { cluster: clusterToHoldRequest(command, candidates.length > 0 ? candidates : visible, asker, parts) };
  }
  if ('everyCluster' in command && (isForAll || targets.length === 0)) return { cluster: undefined };
  if (targets.length > 0) return findClusterByName({ parsed, targets, visible, asker }, parts);
  return failWhichCluster(parsed, visible);
}

/** A request for several clusters belongs to one in which the person may make it: the channel's, or else one that answers. */
function clusterToHoldRequest(
  { action, risk }: ChangeCommand,
  candidates: readonly string[],
  { person, place }: Asker,
  parts: ChatParts,
): string | undefined {
  const allowed = candidates.filter((name) => !parts.planning.isDenied(person, place, name, action, risk));
  const ofChannel = allowed.find((name) => name === clusterOfChannel(place, parts));
  return ofChannel ?? allowed.find((name) => !parts.memories.isSilent(name)) ?? allowed[0] ?? candidates[0];
}

function checkNamedCluster(named: string, { command }: ParsedCommand, asker: Asker, parts: ChatParts) {
  const { isCrossing, person, place } = asker;
  if (isCrossing) {
    if (parts.planning.visibleClusters(person, place).includes(named)) return named;
    // Its label need not have named the cluster.
    fail('forbidden', {
      what: `${shownCommandName(command)} ${WAS_NOT_RUN}`,
      why: 'The button is for a cluster that you may not see here',
      next: 'ask an admin to press it',
    });
  }
  if (!parts.clusters.has(named)) {
    fail('not-found', {
      what: `${shownCommandName(command)} ${WAS_NOT_RUN}: no cluster ${named}`,
      why: 'The config names no such cluster',
      next: howToNameCluster(parts.planning.visibleClusters(person, place)),
    });
  }
  const ofChannel = clusterOfChannel(place, parts);
  if (ofChannel !== undefined && named !== ofChannel && 'plan' in command) {
    fail('bad-input', {
      what: `${shownCommandName(command)} ${WAS_NOT_RUN}: wrong channel`,
      why: `This channel belongs to cluster ${ofChannel}, the command names ${named}`,
      next: `ask in a channel of ${named}`,
    });
  }
  return named;
}

function failForOneCluster({ command }: ParsedCommand): never {
  return fail('bad-input', {
    what: `${shownCommandName(command)} ${WAS_NOT_RUN}: it is for one cluster at a time`,
    why: 'cluster:all is for lists, silences and read-only mode',
    next: 'name one cluster, or leave cluster: out',
    parameters: { [CLUSTER_OPTION]: 'Name one cluster' },
  });
}
