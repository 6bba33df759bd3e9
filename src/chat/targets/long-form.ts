import { guestsCalled, guestsOrTemplates, pickGuest } from '../../access/pick-guest.ts';
import { takesSeveralGuests } from '../../commands/guest-lists.ts';
import { checkOptions, formatCommandLine, type ParsedCommand, parseStructuredCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import { asText } from '../../core/basics/json.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { findNodeByName } from '../../core/cluster/find-node.ts';
import type { LastSeenCluster } from '../../core/cluster/last-seen.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { Failed, fail } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { findClosestMatch } from '../../core/text/closest-match.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { joinText } from '../../core/text/parts.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import { lineForBackupServer } from './backup-server-word.ts';
import { selectGuestsOfNode } from './guests-of-node.ts';
import { toRecoveryOnSpare } from './lost-guests.ts';
import { selectGuests } from './select-guests.ts';

/** Where the guests and nodes come from. A silent cluster has only what was last seen. */
type Names = Pick<VisibleCluster, 'guests' | 'guestTemplates' | 'nodes' | 'findDestroyedGuest'>;

interface Asker {
  readonly person: Person;
  readonly place: ChatPlace;
  readonly cluster: string | undefined;
}

/** A short form as it was typed. `target` is the guest or node that it names, as its option has read it. */
interface ShortLine extends ParsedCommand {
  readonly verb: string;
  readonly target: string;
  readonly root: string;
}

/** A command with its options, by name. */
type LongLine = readonly [command: string, options: ParsedCommand['options']];

/** On a slower site the plan asks again, since its deadline goes by how long its own first answer takes. */
const QUICK_ANSWER_MS = 600;

const NOUNS = { lxc: 'ct', qemu: 'vm' } as const;

/** Nodes have no command of these verbs. This is what somebody who names one probably wants. */
const INSTEAD_FOR_NODES = new Map([
  ['stop', 'node shutdown'],
  ['migrate', 'node drain'],
  ['start', 'node return'],
]);

/** Whether only the cluster can tell which command, or which guests, are meant. */
export const needsLookUp = ({ command, options }: ParsedCommand): boolean =>
  command.shortFor !== undefined ||
  ('findGuests' in command && !/^\d+$/.test(options['vmid'] ?? '')) ||
  (takesSeveralGuests(command) && Array.isArray(command.options['vmid']?.schema.safeParse(options['vmid']).data));

/**
 * Turns `start wiki` into `ct start wiki` or `vm start wiki`, and `reboot ovh2` into `node reboot ovh2`. From there on it
 * is that command in every respect. A selection of guests becomes their numbers. Only what the person may see is
 * searched. Any other command is returned as it is.
 */
export async function toLongForm(
  parsed: ParsedCommand,
  { person, place, cluster = '' }: Asker,
  parts: ChatParts,
  contexts: HandlerContexts,
  seen?: LastSeenCluster,
): Promise<ParsedCommand> {
  const { clusters, config, memories, planning, registry } = parts;
  const { command, options } = parsed;
  if (!needsLookUp(parsed)) return parsed;
  const root = commandPrefixAt(place, config);
  const connection = clusters.get(cluster);
  // The cluster is not asked for somebody who may not know of it. The policies refuse the container's command instead.
  if (!connection || !contexts.visibleClusters(person, place).includes(cluster))
    return parseStructuredCommand(command.name, options, registry, root);
  const values = checkOptions(parsed, root);
  const { vmid } = values;
  const reader = connection.reader();
  const view = planning.viewFor(person, place, reader);
  if (command.action.endsWith('.recover')) {
    const here = { asker: { person, place }, view, root };
    const onSpare = await toRecoveryOnSpare(parsed, [vmid].flat().map(asText), here, parts);
    if (onSpare) return onSpare;
  }
  if (Array.isArray(vmid)) {
    const askedAt = performance.now();
    reader.readAhead?.();
    const selected = await selectGuests(parsed, vmid, view, registry, root);
    return performance.now() - askedAt < QUICK_ANSWER_MS ? { ...selected, reader } : selected;
  }
  const target = asText(vmid);
  if ('findGuests' in command) {
    const isGuest = vmid !== undefined && guestsCalled(await guestsOrTemplates(view, target), target).length > 0;
    const found = isGuest ? undefined : await command.findGuests?.(values, view);
    if (!found) return parsed;
    const rewritten = { command, options: { ...options, ...found.options } };
    return { ...(await selectGuests(rewritten, found.terms, view, registry, root)), notes: found.notes };
  }
  const line = { ...parsed, verb: shownCommandName(command), target, root };
  const node = line.verb === 'recover' && findNodeByName(await view.nodes(), target);
  if (node && guestsCalled(await view.guests(), target).length === 0) {
    const { terms, notes } = await selectGuestsOfNode(node, view, memories.lastSeen(cluster));
    return { ...(await selectGuests(parsed, terms, view, registry, root)), notes };
  }
  const names = seen ? namesIn(seen) : view;
  const [name, longOptions] = await chooseLongLine(line, names);
  return parseStructuredCommand(name, longOptions, registry, root);
}

const namesIn = ({ guests, nodes }: LastSeenCluster): Names => ({
  guests: async () => guests,
  guestTemplates: async () => [],
  nodes: async () => nodes,
  findDestroyedGuest: async () => undefined,
});

async function chooseLongLine(line: ShortLine, reader: Names): Promise<LongLine> {
  const { target, verb } = line;
  const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
  const node = findNodeByName(nodes, target)?.name;
  const named = guests.filter(({ name }) => name.toLowerCase() === target.toLowerCase());
  const nodeRival = hasCommandFor('node', line) ? node : undefined;
  if (named.length > 1 || (named.length === 1 && nodeRival !== undefined)) return askWhich(line, named, nodeRival);
  if (named.length === 0 && node !== undefined) return lineForNode(line, node);
  const ofBackupServer = named.length === 0 && lineForBackupServer(line);
  if (ofBackupServer) return ofBackupServer;
  try {
    return lineForGuest(line, pickGuest(await guestsOrTemplates(reader, target), target));
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'not-found') throw error;
    // A guest that was destroyed can still be restored, and its backups say of which kind it was.
    // One whose config is set aside can be put back on its node.
    const mayBeMissing = verb === 'restore' || (verb === 'recover' && line.options['target'] !== undefined);
    const destroyed = mayBeMissing && (await reader.findDestroyedGuest(target, undefined, line.options['node']));
    if (destroyed) return lineForGuest(line, destroyed);
    const nodeNames = hasCommandFor('node', line) ? nodes.map(({ name }) => name) : [];
    const nearNode = findClosestMatch(target.toLowerCase(), nodeNames);
    if (nearNode === undefined) throw error;
    return fail('not-found', {
      what: `There is no guest or node ${target}`,
      why: error.why,
      next: `did you mean node ${nearNode}?`,
    });
  }
}

const hasCommandFor = (noun: string, { command, verb }: ShortLine): boolean =>
  command.shortFor?.includes(`${noun} ${verb}`) === true;

function lineForGuest(line: ShortLine, { name, type, vmid }: Guest): LongLine {
  const noun = NOUNS[type];
  if (hasCommandFor(noun, line)) return [`${noun} ${line.verb}`, line.options];
  return fail('conflict', {
    what: `${line.verb} ${WAS_NOT_RUN}: ${vmid} ${name} is a VM`,
    why: `The bot can ${line.verb} only containers`,
    next: 'do it in Proxmox',
  });
}

function lineForNode(line: ShortLine, node: string): LongLine {
  const { vmid: _, ...others } = line.options;
  if (hasCommandFor('node', line)) return [`node ${line.verb}`, { node, ...others }];
  const instead = INSTEAD_FOR_NODES.get(line.verb) ?? 'node show';
  return fail('bad-input', {
    what: `${line.verb} ${WAS_NOT_RUN}: ${node} is a node`,
    why: `${line.verb} takes a container or a VM`,
    next: cardText`did you mean ${asCode(formatNodeLine(instead, node, line))}?`,
  });
}

/** The cluster stays in the line, since another one may have a node of the same name. */
function formatNodeLine(command: string, node: string, { options, root }: ShortLine): string {
  const cluster = options[CLUSTER_OPTION];
  return root + formatCommandLine(command, cluster === undefined ? { node } : { node, [CLUSTER_OPTION]: cluster });
}

function askWhich(line: ShortLine, guests: readonly Guest[], node: string | undefined): never {
  const { options, root, target, verb } = line;
  const kinds = guests.map(
    (guest) => `${NOUNS[guest.type].toUpperCase()} ${guest.vmid} on ${guest.node}, ${guest.status}`,
  );
  const lines = guests.map(({ vmid }) => root + formatCommandLine(verb, { ...options, vmid: String(vmid) }));
  if (node !== undefined) {
    kinds.push(`Node ${node}`);
    lines.push(formatNodeLine(`node ${verb}`, node, line));
  }
  return fail('bad-input', {
    what: `${verb} ${WAS_NOT_RUN}: which ${target}?`,
    why: kinds.join('\n'),
    next: joinText(lines.map(asCode), ' or '),
    parameters: {
      vmid: `Several guests are called ${target}. Give the number: ${guests.map(({ vmid }) => vmid).join(' or ')}`,
    },
  });
}
