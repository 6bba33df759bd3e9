import { distance } from 'fastest-levenshtein';
import { guestResource, question, reading } from '../access/questions.ts';
import type { Choice, CompletionQuery } from '../core/chat.ts';
import type { ClusterReader, Guest, VisibleCluster } from '../core/cluster.ts';
import { type Option, shownName } from '../core/command.ts';
import { perObject } from '../core/per-object.ts';
import type { Person } from '../core/person.ts';
import { stateInWords } from '../core/request.ts';
import { FileNames, type Inside } from './complete-paths.ts';
import type { Contexts } from './contexts.ts';
import type { ChatParts } from './parts.ts';

/** Keystrokes come fast; within this time they share one look at the cluster, milliseconds. */
const LOOK_LASTS = 5000;

export type Completer = (query: CompletionQuery) => Promise<readonly Choice[]>;

/** What an option may be filled with; some of it has to be looked up in a cluster. */
type Source = NonNullable<Option['completes']>;
const ANYWHERE = ['cluster', 'command', 'person', 'request', 'incident'] as const satisfies readonly Source[];
type Anywhere = (typeof ANYWHERE)[number];
const isAnywhere = (source: Source): source is Anywhere => (ANYWHERE as readonly Source[]).includes(source);

interface Look {
  readonly at: number;
  readonly reader: ClusterReader;
  /** By all that policies know of who looks, where and when. */
  readonly views: Map<string, VisibleCluster>;
}

/** Values for one option, only what the person may see. */
export function makeCompleter(parts: ChatParts, contexts: Contexts): Completer {
  const looks = new Map<string, Look>();
  const files = new FileNames(parts.clock);

  const look = (cluster: string): Look | undefined => {
    const now = parts.clock.now();
    const known = looks.get(cluster);
    if (known && now - known.at < LOOK_LASTS) return known;
    const reader = parts.clusters.get(cluster)?.reader();
    if (reader) looks.set(cluster, { at: now, reader, views: new Map() });
    return reader && looks.get(cluster);
  };

  return async (query) => {
    const option: Option | undefined = parts.registry.commands.get(query.command)?.options[query.option];
    if (!option) return [];
    if (option.choices) return best(option.choices.map(same), query);
    if (!option.completes) return [];
    const { person } = await parts.people.identify(query.actor);
    if (isAnywhere(option.completes))
      return best(await valuesAnywhere[option.completes]({ parts, contexts, query, person }), query);
    const bound = Object.entries(parts.config.clusters).find(([, { channels }]) =>
      channels.includes(query.place.channel),
    )?.[0];
    const seen = contexts.clusters(person, query.place);
    const cluster = query.options['cluster']?.toLowerCase() ?? bound ?? seen[0];
    const whole = cluster !== undefined && seen.includes(cluster) ? look(cluster) : undefined;
    if (!whole) return [];
    const asker = JSON.stringify(reading(parts.planning.scene(person, query.place, whole.reader.name)));
    const reader = whole.views.get(asker) ?? parts.planning.viewFor(person, query.place, whole.reader);
    whole.views.set(asker, reader);
    return best(await valuesInCluster[option.completes]({ parts, query, person, reader, files }), query);
  };
}

interface Asking {
  readonly parts: ChatParts;
  readonly query: CompletionQuery;
  readonly person: Person;
}

const valuesAnywhere: Readonly<
  Record<Anywhere, (asking: Asking & { readonly contexts: Contexts }) => Promise<readonly Choice[]>>
> = {
  cluster: async ({ contexts, person, query }) => contexts.clusters(person, query.place).map(same),
  async command({ contexts, person, query }) {
    const [first] = contexts.clusters(person, query.place);
    return (await contexts.runnable(person, query.place, first)).map((command) => same(shownName(command)));
  },
  async person({ contexts, parts: { config, people }, person, query }) {
    // Who there is, is told only to those who see some cluster.
    if (contexts.clusters(person, query.place).length === 0) return [];
    return Object.keys(config.people).map((id) => ({ label: people.nameOf(id), value: id }));
  },
  async request({ contexts, person, query }) {
    const open = await contexts.records(person, query.place).requests({ limit: 50 });
    return open.map(({ id, plan, state }) => ({ label: `${id} ${plan.title} (${stateInWords(state)})`, value: id }));
  },
  async incident({ contexts, person, query }) {
    const open = await contexts.alerts(person, query.place).list({ states: ['open'], limit: 50 });
    return open.map(({ id, severity, news }) => ({
      label: `${id} ${severity} ${news.at(-1)?.text.split('\n')[0] ?? ''}`.slice(0, 100),
      value: id,
    }));
  },
};

interface InCluster extends Asking {
  readonly reader: VisibleCluster;
  readonly files: FileNames;
}

const valuesInCluster: Readonly<Record<Exclude<Source, Anywhere>, (asking: InCluster) => Promise<readonly Choice[]>>> =
  {
    node: async ({ reader }) =>
      (await reader.nodes()).map(({ name, online }) => ({
        label: `${name}${online ? '' : ' (offline)'}`,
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
      const wanted = query.options['vmid'];
      if (wanted === undefined) return [];
      const { all } = await reader.snapshots(await reader.findGuest(wanted));
      return all
        .toReversed()
        .map(({ name, usable }) => ({ label: `${name}${usable ? '' : ' (not usable)'}`, value: name }));
    },
    // What a folder holds is its contents; which versions there are of a known path is not.
    path: async (asking) => {
      const inside = await lookInside(asking, 'file.contents');
      return inside ? asking.files.names(inside, asking.query.typed) : [];
    },
    version: async (asking) => {
      const { files, parts, person, query, reader } = asking;
      const inside = await lookInside(asking, 'file.versions');
      return inside ? files.versions(inside, query, parts.planning.scene(person, query.place, reader.name).zone) : [];
    },
    async storage({ query, reader }) {
      const node = await nodeOf(query, reader);
      if (node === undefined) return [];
      return (await reader.storages(node))
        .filter(({ content }) => content.includes('rootdir'))
        .map(({ id }) => same(id));
    },
    async template({ query, reader }) {
      const node = await nodeOf(query, reader);
      if (node === undefined) return [];
      const lists = await Promise.all([reader.templates(node), reader.offeredTemplates(node)]);
      return [...new Set(lists.flat().map(({ name }) => name))].map(same);
    },
  };

function guestChoices(only?: Guest['type']) {
  const of = perObject((guests: readonly Guest[]) =>
    guests.filter(({ type }) => !only || type === only).map(guestChoice),
  );
  return async ({ reader }: InCluster) => of(await reader.guests());
}

const guestChoice = ({ name, node, status, vmid }: Guest): Choice => ({
  label: `${vmid} ${name} (${node}, ${status})`,
  value: String(vmid),
});

/** The named node, else the first that is up. */
const nodeOf = async ({ options }: CompletionQuery, reader: VisibleCluster): Promise<string | undefined> =>
  options['node'] ?? (await reader.nodes()).find(({ online }) => online)?.name;

/** The container that was named, if its node can be asked and the person may do that. */
async function lookInside({ parts, person, query, reader }: InCluster, action: string): Promise<Inside | undefined> {
  const wanted = query.options['vmid'];
  if (wanted === undefined) return undefined;
  const { judge, planning } = parts;
  const guest = await reader.findGuest(wanted, 'lxc');
  const nodes = planning.nodes(reader.name);
  const scene = planning.scene(person, query.place, reader.name);
  const may = judge.allows(question(scene, action, 'read', guestResource(reader.name, guest)));
  return nodes.has(guest.node) && may ? { cluster: reader.name, nodes, guest } : undefined;
}

function same(value: string): Choice {
  return { label: value, value };
}

const inLowerCase = perObject((choices: readonly Choice[]) =>
  choices.map((choice) => ({ choice, label: choice.label.toLowerCase(), value: choice.value.toLowerCase() })),
);

/** Beginnings first, then anything that contains what was typed, then near misses. */
function best(choices: readonly Choice[], query: CompletionQuery): readonly Choice[] {
  const whole = query.typed.trim().toLowerCase();
  const rows = inLowerCase(choices);
  const named = rows.some(({ label }) => label.includes(whole));
  // `CT 102`, as cards write it.
  const typed = named ? whole : whole.replace(/^(?:(?:ct|vm)\s?|#)(?=\d)/, '');
  const ways: readonly ((row: Choice) => boolean)[] = [
    ({ label, value }) => value.startsWith(typed) || label.startsWith(typed),
    ({ label }) => label.includes(typed),
    ({ value }) => Math.abs(value.length - typed.length) <= 1 && distance(typed, value) <= 1,
  ];
  const found = new Set<Choice>();
  for (const fits of ways)
    for (const row of rows) {
      if (found.size >= query.limit) break;
      if (fits(row)) found.add(row.choice);
    }
  return [...found];
}
