import { distance } from 'fastest-levenshtein';
import { listKnownPeople, recordsWithCurrentIds } from '../../access/github-links.ts';
import { guestResource, policyQuestion, readingContext } from '../../access/policy-questions.ts';
import { takesGuestList } from '../../commands/guest-lists.ts';
import type { ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION, commandNamed } from '../../commands/registry.ts';
import { cachePerObject } from '../../core/basics/cache-per-object.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { CompletionChoice, CompletionQuery } from '../../core/chat/chat.ts';
import { hasElapsed } from '../../core/clock.ts';
import type { ClusterReader, Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { ALL_CLUSTERS, type Command, type CommandOption, shownCommandName } from '../../core/commands/command.ts';
import type { RiskLevel } from '../../core/commands/risk-level.ts';
import { shortUnitName } from '../../core/node-program/node-allowances.ts';
import type { Person } from '../../core/people/person.ts';
import { describeRequestState, OPEN_REQUEST_STATES } from '../../core/plans/request.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import { clusterOfChannel } from '../targets/choose-cluster.ts';
import { type Asker, readClusterContents } from '../targets/cluster-contents.ts';
import { clustersWith, namedTargets } from '../targets/named-targets.ts';
import {
  guestChoicesAcross,
  listsGuestsOrNodes,
  nodeChoicesAcross,
  suggestInEach,
  withoutTwins,
} from './across-clusters.ts';
import { suggestBackups } from './backups.ts';
import { completeLastTerm, groupChoices } from './guest-list.ts';
import { FileListings } from './paths.ts';
import { narrowSuggestions } from './workable-values.ts';

/** Keystrokes come fast, so those within this time share one reader and the answers that it has got. */
const READER_LIFETIME_MS = toMs(5);

export type Completer = (query: CompletionQuery) => Promise<readonly CompletionChoice[]>;

/** Where the suggestions for an option come from. The bot itself knows some, and the rest is read from a cluster. */
type Source = NonNullable<CommandOption['completes']>;
const BOT_SOURCES = ['cluster', 'command', 'person', 'request', 'incident'] as const satisfies readonly Source[];
type BotSource = (typeof BOT_SOURCES)[number];
const isBotSource = (source: Source): source is BotSource => (BOT_SOURCES as readonly Source[]).includes(source);

interface SharedReader {
  readonly createdAt: number;
  readonly reader: ClusterReader;
  /** The key is all that the policies know of who reads, where and when. */
  readonly views: Map<string, VisibleCluster>;
}

/** Returns the function that suggests values for an option while it is typed. It suggests only what the person may see. */
export function makeCompleter(parts: ChatParts, contexts: HandlerContexts): Completer {
  const readers = new Map<string, SharedReader>();
  const files = new FileListings(parts.clock);

  const sharedReaderOf = (cluster: string): SharedReader | undefined => {
    const now = parts.clock.now();
    const cached = readers.get(cluster);
    if (cached && !hasElapsed(READER_LIFETIME_MS, cached.createdAt, now)) return cached;
    const reader = parts.clusters.get(cluster)?.reader();
    if (!reader) return undefined;
    const shared: SharedReader = { createdAt: now, reader, views: new Map() };
    readers.set(cluster, shared);
    return shared;
  };

  const viewOfCluster = (cluster: string, { person, place }: Asker): VisibleCluster | undefined => {
    const shared = sharedReaderOf(cluster);
    if (!shared) return undefined;
    const key = JSON.stringify(readingContext(parts.planning.scene(person, place, shared.reader.name)));
    const view = shared.views.get(key) ?? parts.planning.viewFor(person, place, shared.reader);
    shared.views.set(key, view);
    return view;
  };

  /** The typed cluster, else the channel's, else all. Among several, the guests and nodes typed so far narrow the choice. */
  const viewsMeant = async (typed: ParsedCommand, asker: Asker): Promise<readonly VisibleCluster[]> => {
    const visible = contexts.visibleClusters(asker.person, asker.place);
    const named = typed.options[CLUSTER_OPTION]?.toLowerCase() ?? clusterOfChannel(asker.place, parts);
    const isForAll = named === undefined || (named === ALL_CLUSTERS && !parts.clusters.has(named));
    const names = visible.filter((name) => isForAll || name === named);
    const views = names.flatMap((name) => viewOfCluster(name, asker) ?? []);
    const targets = namedTargets(typed);
    if (views.length < 2 || targets.length === 0) return views;
    const having = clustersWith(targets, await readClusterContents(views, asker, parts));
    return having.length > 0 ? views.filter(({ name }) => having.some(({ cluster }) => cluster === name)) : views;
  };

  const complete = async (query: CompletionQuery, isInList = false): ReturnType<Completer> => {
    const command = commandNamed(parts.registry, query.command);
    const option: CommandOption | undefined = command?.options[query.option];
    if (!command || !option) return [];
    if (option.choices) return bestMatches(option.choices.map(plainChoice), query);
    const source = option.completes;
    if (!source) return [];
    const takesList = query.option === 'vmid' && takesGuestList(command);
    if (takesList && query.typed.includes(',')) return completeLastTerm(query, (last) => complete(last, true));
    const { person } = await parts.people.identify(query.actor);
    const asker = { person, place: query.place };
    const { [query.option]: _, ...others } = query.options;
    const { isSuggested, suggestsOnly } = option;
    const suggest = async (found: readonly CompletionChoice[], reader: VisibleCluster | undefined) => {
      const choices = suggestsOnly ? found.filter(({ value }) => suggestsOnly.includes(value)) : found;
      if (!isSuggested) return bestMatches(choices, query);
      if (!reader) return [];
      const all = bestMatches(choices, { ...query, limit: choices.length });
      return narrowSuggestions(all, isSuggested, { command, query, person, reader }, parts, contexts);
    };
    const readViews = () => viewsMeant({ command, options: others }, asker);
    if (isBotSource(source)) {
      const found = await choicesFromBot[source]({ parts, contexts, command, query, person });
      return suggest(found, isSuggested && (await readViews())[0]);
    }
    const views = await readViews();
    if (takesList && /^\s*(?:tag|pool):/i.test(query.typed)) {
      const contents = await readClusterContents(views, asker, parts);
      return bestMatches(groupChoices(contents.flatMap(({ guests }) => guests)), query);
    }
    const takesNodeToo = !isInList && source === 'guest' && command.shortFor?.some((name) => name.startsWith('node '));
    if (views.length > 1 && listsGuestsOrNodes(source)) {
      const contents = await readClusterContents(views, asker, parts);
      const all = source === 'node' ? nodeChoicesAcross(contents) : guestChoicesAcross(contents, source);
      const byCluster = Map.groupBy(all, ({ cluster }) => cluster);
      const keep = async (view: VisibleCluster, index: number) => {
        const own = byCluster.get(view.name) ?? [];
        if (!isSuggested && !suggestsOnly) return own;
        const kept = new Set(await suggest(own, contents[index]?.source === 'answer' ? view : undefined));
        return own.filter((choice) => kept.has(choice));
      };
      const kept = (await Promise.all(views.map(keep))).flat();
      if (takesNodeToo) kept.push(...nodeChoicesAcross(contents, 'node '));
      return bestMatches(withoutTwins(kept), query);
    }
    const lookup = { parts, contexts, command, query, person, files };
    const suggestIn = async (reader: VisibleCluster) =>
      suggest(await choicesFromCluster[source]({ ...lookup, reader }), reader);
    const [reader] = views;
    if (!reader) return [];
    if (views.length > 1) return bestMatches(await suggestInEach(views, suggestIn, parts), query);
    const matches = await suggestIn(reader);
    if (!takesNodeToo) return matches;
    const nodes = (await choicesFromCluster.node({ ...lookup, reader })).map(({ label, value }) => ({
      label: `node ${label}`,
      value,
    }));
    return bestMatches([...matches, ...bestMatches(nodes, query)], query);
  };

  return async (query) => {
    const own = await complete(query);
    if (own.length > 0 || !mayLeaveChannel(query, parts)) return own;
    return complete({ ...query, options: { ...query.options, [CLUSTER_OPTION]: ALL_CLUSTERS } });
  };
}

/** In a cluster's channel, a command that only reads finds the guests and nodes of the other clusters too. */
function mayLeaveChannel({ command: name, option, options, place, typed }: CompletionQuery, parts: ChatParts): boolean {
  const command = commandNamed(parts.registry, name);
  const source = command?.options[option]?.completes;
  if (command?.risk !== 'read' || !source || !listsGuestsOrNodes(source) || typed.trim() === '') return false;
  return options[CLUSTER_OPTION] === undefined && clusterOfChannel(place, parts) !== undefined;
}

interface Lookup {
  readonly parts: ChatParts;
  readonly query: CompletionQuery;
  readonly person: Person;
  readonly contexts: HandlerContexts;
  readonly command: Command;
}

const choicesFromBot: Readonly<Record<BotSource, (lookup: Lookup) => Promise<readonly CompletionChoice[]>>> = {
  async cluster({ command, contexts, person, query }) {
    const visible = contexts.visibleClusters(person, query.place);
    const takesAll =
      ['everyCluster', 'spansClusters'].some((trait) => trait in command) || command.needsCluster === false;
    return (takesAll && visible.length > 1 ? [ALL_CLUSTERS, ...visible] : visible).map(plainChoice);
  },
  async command({ contexts, person, query }) {
    const [first] = contexts.visibleClusters(person, query.place);
    return (await contexts.runnableCommands(person, query.place, first)).map((command) =>
      plainChoice(shownCommandName(command)),
    );
  },
  async person({ contexts, parts: { people, store }, person, query }) {
    // Only a person who may see some cluster learns who else there is.
    if (contexts.visibleClusters(person, query.place).length === 0) return [];
    // No picker of a platform offers somebody who has left it, but their link to GitHub stays until they are removed.
    const known = await listKnownPeople(people, recordsWithCurrentIds(store, people));
    return known.map(({ id, name }) => ({ label: name, value: people.handleOf(id) }));
  },
  async request({ contexts, person, query }) {
    const records = contexts.records(person, query.place);
    const open = await records.requests({ states: OPEN_REQUEST_STATES });
    const requests = new Map([...(await records.requests({ limit: 50 })), ...open].map((one) => [one.id, one]));
    return [...requests.values()].map(({ id, plan, left, state }) => ({
      label: `${id} ${plan.title} (${describeRequestState({ state, left })})`,
      value: id,
    }));
  },
  async incident({ contexts, person, query }) {
    const open = await contexts.alerts(person, query.place).list({ states: ['open'] });
    return open.map(({ id, severity, news }) => ({
      label: `${id} ${severity} ${news.at(-1)?.text.split('\n')[0] ?? ''}`.slice(0, 100),
      value: id,
    }));
  },
};

interface ClusterLookup extends Lookup {
  readonly reader: VisibleCluster;
  readonly files: FileListings;
}

const choicesFromCluster: Readonly<
  Record<Exclude<Source, BotSource>, (lookup: ClusterLookup) => Promise<readonly CompletionChoice[]>>
> = {
  node: async ({ reader }) =>
    (await reader.nodes()).map(({ name, online }) => ({
      label: online ? name : `${name} (offline)`,
      value: name,
    })),
  guest: guestChoices(),
  ct: guestChoices('lxc'),
  vm: guestChoices('qemu'),
  replication: async ({ reader }) =>
    (await reader.replicationJobs()).map(({ disabled, id, target }) => ({
      label: `${id} → ${target}${disabled ? ' (disabled)' : ''}`,
      value: id,
    })),
  async snapshot({ query, reader }) {
    const typedGuest = query.options['vmid'];
    if (typedGuest === undefined) return [];
    const { all } = await reader.snapshots(await reader.findGuest(typedGuest));
    return all.toReversed().map(({ name, usable }) => ({ label: usable ? name : `${name} (not usable)`, value: name }));
  },
  backup({ parts, person, query, reader }) {
    return suggestBackups(query, reader, parts.planning.scene(person, query.place, reader.name).zone);
  },
  async unit({ parts, query, reader }) {
    const typedGuest = query.options['vmid'];
    if (typedGuest === undefined) return [];
    const { vmid } = await reader.findGuest(typedGuest);
    const rules = parts.planning.defaults(reader.name).units?.filter(({ guests }) => guests.includes(vmid)) ?? [];
    const units = rules.flatMap(({ restart, log }) => [...restart, ...log]).map(shortUnitName);
    return [...new Set(units)].map(plainChoice);
  },
  // The names in a folder count as its contents for the policies.
  path: (lookup) => suggestInGuest(lookup, READ_CONTENTS),
  // Its versions prove that a file exists, which a viewer must not learn of one in a closed folder.
  version: (lookup) => suggestInGuest(lookup, READ_CONTENTS, ['file.restore', 'routine']),
  async storage({ query, reader }) {
    const node = await chosenNode(query, reader);
    if (node === undefined) return [];
    const wanted = query.command.startsWith('vm ') ? 'images' : 'rootdir';
    return (await reader.storages(node))
      .filter(({ content }) => content.includes(wanted))
      .map(({ id }) => plainChoice(id));
  },
  async image({ parts, reader }) {
    const vm = parts.defaults.get(reader.name)?.vm;
    return Object.keys({ ...vm?.images, ...vm?.templates }).map(plainChoice);
  },
  async template({ query, reader }) {
    const node = await chosenNode(query, reader);
    if (node === undefined) return [];
    const [{ found }, offered] = await Promise.all([reader.templates(node), reader.offeredTemplates(node)]);
    return [...new Set([...found, ...offered].map(({ name }) => name))].map(plainChoice);
  },
};

function guestChoices(onlyType?: Guest['type']) {
  const choicesOf = cachePerObject((guests: readonly Guest[]) =>
    guests.filter(({ type }) => !onlyType || type === onlyType).map(guestChoice),
  );
  return async ({ reader }: ClusterLookup) => choicesOf(await reader.guests());
}

const guestChoice = ({ name, node, status, vmid }: Guest): CompletionChoice => ({
  label: `${vmid} ${name} (${node}, ${status})`,
  value: String(vmid),
});

/** The node that was typed, or else the first that is online. */
const chosenNode = async ({ options }: CompletionQuery, reader: VisibleCluster): Promise<string | undefined> =>
  options['node'] ?? (await reader.nodes()).find(({ online }) => online)?.name;

type ActionWithRisk = readonly [action: string, risk: RiskLevel];
const READ_CONTENTS: ActionWithRisk = ['file.contents', 'read'];

/** Asks the option about the typed guest, if the policies do not deny the person all of these actions there. */
async function suggestInGuest(
  { command, contexts, files, parts: { judge, planning }, person, query, reader }: ClusterLookup,
  ...actions: readonly ActionWithRisk[]
): Promise<readonly CompletionChoice[]> {
  const typedGuest = query.options['vmid'];
  const suggest = command.options[query.option]?.suggestInGuest;
  if (typedGuest === undefined || !suggest) return [];
  const guest = await reader.findGuest(typedGuest);
  const scene = planning.scene(person, query.place, reader.name);
  const resource = guestResource(reader.name, guest);
  const isAllowed = actions.some(
    ([action, risk]) => judge.decide(policyQuestion(scene, action, risk, resource)).answer !== 'denied',
  );
  if (!isAllowed) return [];
  const place = `${reader.name}/${guest.node}/${guest.vmid}/${guest.name}`;
  return suggest(guest, {
    ...contexts.readContext(command, person, query.place, reader.name),
    reader,
    typed: { ...query.options, [query.option]: query.typed },
    remembered: (key, keptMs, read) => files.remembered(`${place} ${key}`, keptMs, read),
  });
}

function plainChoice(value: string): CompletionChoice {
  return { label: value, value };
}

const inLowerCase = cachePerObject((choices: readonly CompletionChoice[]) =>
  choices.map((choice) => ({ choice, label: choice.label.toLowerCase(), value: choice.value.toLowerCase() })),
);

/** Choices that begin with what was typed come first, then those that contain it, then those that are one typo away. */
function bestMatches(choices: readonly CompletionChoice[], query: CompletionQuery): readonly CompletionChoice[] {
  const rows = inLowerCase(choices);
  let typed = query.typed.trim().toLowerCase();
  const isInSomeLabel = rows.some(({ label }) => label.includes(typed));
  // People type `CT 102`, as cards write it.
  if (!isInSomeLabel) typed = typed.replace(/^(?:(?:ct|vm)\s?|#)(?=\d)/, '');
  const matchers: readonly ((row: CompletionChoice) => boolean)[] = [
    ({ label, value }) => value.startsWith(typed) || label.startsWith(typed),
    ({ label }) => label.includes(typed),
    ({ value }) => Math.abs(value.length - typed.length) <= 1 && distance(typed, value) <= 1,
  ];
  const found = new Set<CompletionChoice>();
  for (const matches of matchers)
    for (const row of rows) {
      if (found.size >= query.limit) break;
      if (matches(row)) found.add(row.choice);
    }
  return [...found];
}
