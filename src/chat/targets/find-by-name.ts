import { describeNotFound, pickGuest } from '../../access/pick-guest.ts';
import { type ParsedCommand, parseStructuredCommand } from '../../commands/parse.ts';
import type { CardText } from '../../core/chat/card.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { adviceForEmptyGroup, isGroupKind } from '../../core/commands/guest-selection.ts';
import { Failed, fail } from '../../core/failure.ts';
import { canonicalIp } from '../../core/network/ip-addresses.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { findClosestMatch } from '../../core/text/closest-match.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { withDeadline } from '../../core/waiting/bystanders.ts';
import type { ChatParts } from '../dependencies.ts';
import { lineForBackupServer } from './backup-server-word.ts';
import { type Asker, type ClusterContents, readClusterContents, viewsOf, visibleLastSeen } from './cluster-contents.ts';
import { clustersWith, matchesIn, mayHaveUnseen, type NamedTarget } from './named-targets.ts';
import { failWhichCluster } from './which-cluster.ts';

/** This file finds the cluster that has the guest or node which a command names. */

export interface ClusterChoice {
  readonly cluster: string | undefined;
  /** It takes the place of the typed command, which named its guest by an address. */
  readonly parsed?: ParsedCommand;
  /** Lines for the answer, which say what could not be searched. */
  readonly unsearched?: readonly string[];
}

interface NameSearch {
  readonly parsed: ParsedCommand;
  readonly targets: readonly NamedTarget[];
  /** The clusters that the person may see. No other is searched or named. */
  readonly visible: readonly string[];
  readonly asker: Asker;
}

export async function findClusterByName(search: NameSearch, parts: ChatParts): Promise<ClusterChoice> {
  const { parsed, targets } = search;
  const read = await readContents(search, parts);
  const contents = clustersWith(targets, read).length > 0 ? read : read.map(withTemplates);
  const having = clustersWith(targets, contents);
  const unknown = contents.filter((one) => !having.includes(one) && mayHaveUnseen(one, targets));
  const [first] = having;
  const ofBackupServer = !first && lineForBackupServer(parsed);
  if (ofBackupServer)
    return { cluster: undefined, parsed: parseStructuredCommand(...ofBackupServer, parts.registry, '') };
  if (!first) return failNowhere(search, contents);
  assertInOneCluster(search, first, contents);
  // An answer from the wrong cluster does no harm, and says what was left out. A change there would.
  if (having.length === 1 && (unknown.length === 0 || parsed.command.risk === 'read'))
    return { cluster: first.cluster, unsearched: unknown.map(unsearchedLine) };
  const lines = [...having.map((one) => foundLine(one, targets)), ...unknown.map(unsearchedLine)];
  return failWhichCluster(parsed, [...having, ...unknown].map(nameOf), lines);
}

const withTemplates = (one: ClusterContents) => ({ ...one, guests: [...one.guests, ...(one.templates ?? [])] });

/** The chosen cluster would only say that it has no such guest, although the person knows that it exists. */
function assertInOneCluster({ parsed, targets }: NameSearch, chosen: ClusterContents, all: readonly ClusterContents[]) {
  const listed = targets.filter(({ option }) => option === 'vmid').map((target) => ({ ...target, type: undefined }));
  const foundIn = (one: ClusterContents) => listed.filter((target) => matchesIn(one, target).length > 0);
  const here = foundIn(chosen);
  const others = all.filter((one) => foundIn(one).some((target) => !here.includes(target)));
  if (here.length === 0 || others.length === 0) return;
  fail('conflict', {
    what: `${shownCommandName(parsed.command)} ${WAS_NOT_RUN}: the guests are in different clusters`,
    why: [chosen, ...others].map((one) => foundLine(one, listed)).join('\n'),
    next: 'make one request for each cluster',
  });
}

/** A channel's own cluster is meant, unless it certainly lacks what the command names and another one has it. */
export async function findClusterOutsideChannel(
  own: string,
  search: NameSearch,
  parts: ChatParts,
): Promise<ClusterChoice> {
  const { asker, parsed, visible } = search;
  const [target] = search.targets;
  const stays = { cluster: own };
  if (!target || !visible.includes(own) || visible.length === 1) return stays;
  // Only the command finds out whether a pool is missing here, or hidden from the token.
  if (target.is === 'pool') return stays;
  const mayBeDestroyed = parsed.command.findsDestroyed === true && target.is !== 'node';
  // Numbers repeat from cluster to cluster, and a destroyed guest may have left nothing that shows its own.
  if (mayBeDestroyed && /^\d+$/.test(target.name)) return stays;
  const hasTarget = (contents: ClusterContents) => matchesIn(contents, { ...target, type: undefined }).length > 0;
  const seen = await visibleLastSeen(own, asker, parts);
  if (seen && hasTarget({ ...seen, cluster: own, source: 'memory' })) return stays;
  const [here] = await readClusterContents(viewsOf([own], asker, parts), asker, parts);
  if (here?.source !== 'answer' || hasTarget(withTemplates(here)) || mayHaveUnseen(here, [target])) return stays;

  const others = { ...search, visible: visible.filter((name) => name !== own) };
  const having = (await readContents(others, parts)).filter(hasTarget);
  const [first] = having;
  if (!first || (mayBeDestroyed && (await mayHaveBackupsOf(target, own, asker, parts)))) return stays;
  const lines = having.map((one) => foundLine(one, [target]));
  if ('plan' in parsed.command) {
    fail('bad-input', {
      what: `${shownCommandName(parsed.command)} ${WAS_NOT_RUN}: wrong channel`,
      why: [`This channel belongs to cluster ${own}, where ${target.name} was not found`, ...lines].join('\n'),
      next: `ask in a channel of ${having.map(nameOf).join(' or ')}`,
    });
  }
  return having.length === 1 ? { cluster: first.cluster } : failWhichCluster(parsed, having.map(nameOf), lines);
}

/** What cannot be read is left for the command to explain. */
async function mayHaveBackupsOf({ name }: NamedTarget, cluster: string, asker: Asker, parts: ChatParts) {
  const [view] = viewsOf([cluster], asker, parts);
  try {
    const { value, missed } = await withDeadline(async () => view?.findDestroyedGuest(name));
    return value !== undefined || missed.length > 0;
  } catch (error) {
    if (error instanceof Failed) return true;
    throw error;
  }
}

function readContents({ asker, targets, visible }: NameSearch, parts: ChatParts) {
  const isEnough = (contents: readonly ClusterContents[]) =>
    contents.every(({ source }) => source !== 'unknown') && clustersWith(targets, contents).length > 0;
  return readClusterContents(viewsOf(visible, asker, parts), asker, parts, isEnough);
}

const nameOf = ({ cluster }: ClusterContents): string => cluster;

function foundLine(contents: ClusterContents, targets: readonly NamedTarget[]): string {
  const found = targets.flatMap((target) => matchesIn(contents, { ...target, type: undefined })).join(', ');
  if (contents.source === 'answer') return `Cluster ${contents.cluster}: ${found}`;
  return `Cluster ${contents.cluster} does not answer. Last seen there: ${found}`;
}

function unsearchedLine({ cluster, source }: ClusterContents): string {
  if (source !== 'answer') return `Cluster ${cluster} does not answer, and it may have that name too`;
  return `Cluster ${cluster} may have that name too: Proxmox does not report the names of some of its guests`;
}

const lastSeenWithoutLine = ({ cluster }: ClusterContents): string =>
  `Cluster ${cluster} does not answer. It did not have that name when it was last seen`;

function failNowhere({ parsed, targets, visible }: NameSearch, contents: readonly ClusterContents[]): never {
  const [target] = targets;
  if (!target) throw new Error('a search by name has no name');
  const silent = contents.filter(({ source }) => source !== 'answer');
  const unknown = contents.filter((one) => mayHaveUnseen(one, targets));
  const where = silent.length > 0 ? 'any cluster that answers' : 'any cluster';
  const lines = [
    `${describeNotFound(target.is, target.name)} in ${where}`,
    ...silent.filter((one) => !unknown.includes(one)).map(lastSeenWithoutLine),
    ...unknown.map(unsearchedLine),
  ];
  if (parsed.command.findsDestroyed && target.is !== 'node')
    return failWhichCluster(parsed, visible, [...lines, 'A destroyed guest is looked for in one cluster only']);
  if (target.is === 'pool')
    return failWhichCluster(parsed, visible, [
      ...lines,
      'It may be empty, or the bot’s token may lack Pool.Audit on it',
    ]);
  if ('findGuests' in parsed.command && /^all$/i.test(target.name)) return failWhichCluster(parsed, visible);
  if (unknown.length > 0) return failWhichCluster(parsed, unknown.map(nameOf), lines);
  return fail('not-found', {
    what: `There is no ${target.is} ${target.name}`,
    why: lines.join('\n'),
    next: adviceForTypo(target, contents),
  });
}

function adviceForTypo({ name, is, type }: NamedTarget, contents: readonly ClusterContents[]): CardText {
  const allGuests = contents.flatMap(({ guests }) => guests);
  if (isGroupKind(is)) return adviceForEmptyGroup({ kind: is, name }, allGuests);
  if (canonicalIp(name) !== undefined)
    return cardText`find the guest with that address first: ${asCode(`{root}show ${name}`)}`;
  const nodeNames = is === 'guest' ? [] : contents.flatMap(({ nodes }) => nodes.map((node) => node.name));
  const nearNode = findClosestMatch(name.toLowerCase(), nodeNames);
  if (nearNode !== undefined) return `did you mean node ${nearNode}?`;
  if (is === 'node') return cardText`list them with ${asCode('{root}node list')}`;
  try {
    return `did you mean ${pickGuest(allGuests, name, type).name}?`;
  } catch (error) {
    if (error instanceof Failed) return error.failure.next;
    throw error;
  }
}
