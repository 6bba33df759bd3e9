import { anyGuest, verdictFor } from '../access/explain.ts';
import { firstVisible } from '../access/first-visible.ts';
import { everybody, finder, recordsOf } from '../access/github-links.ts';
import { guestResource, question, reading, requestResource, type Scene } from '../access/questions.ts';
import { recordsToShow, withoutHiddenRequests } from '../access/visible-requests.ts';
import { menuEntry } from '../commands/registry.ts';
import { botHome } from '../config/bot-home.ts';
import { sitesOf } from '../config/sites.ts';
import type { Place } from '../core/chat.ts';
import type { ClusterConnection, Guest, VisibleCluster } from '../core/cluster.ts';
import type { AskContext, Command, ReadContext, Records } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import type { Alerts, Incident } from '../core/incident.ts';
import { heededReport } from '../core/keep-off.ts';
import type { Person } from '../core/person.ts';
import type { Resource } from '../core/policy.ts';
import { jsonWithoutHidden } from '../core/sight.ts';
import { inSlices } from '../core/slices.ts';
import { isAlsoOfOthers, visibleIncident } from '../incidents/visible-incident.ts';
import { visibleReport } from '../incidents/visible-report.ts';
import { rootOf } from '../requests/planning.ts';
import { monitored } from './monitored.ts';
import type { ChatParts } from './parts.ts';
import { viewerOf } from './viewer.ts';
import { clusterOrBot, howToNameCluster, onlyClusterName } from './which-cluster.ts';

/** The policies are asked about this many commands before other work gets a turn. */
const COMMANDS_PER_SLICE = 5;
/** At this size the cache of menus is emptied. Little is lost, since each entry is valid for one minute of the clock only. */
const MAX_CACHED_MENUS = 64;

/** Builds the contexts that handlers work with. They hold only what this person, in this channel, may see. */
export class Contexts {
  readonly #parts: ChatParts;
  readonly #menus = new Map<string, readonly Command[]>();

  constructor(parts: ChatParts) {
    this.#parts = parts;
  }

  ask(person: Person, place: Place, cluster: string | undefined): AskContext {
    const { clock, config } = this.#parts;
    const clusterConfig = cluster === undefined ? Object.values(config.clusters)[0] : config.clusters[cluster];
    return {
      asker: person,
      clock,
      root: rootOf(place, config),
      zone: clusterConfig?.zone ?? 'UTC',
    };
  }

  /** The requests that this person can act on: those that change no guest that is hidden from them. */
  requests(person: Person, place: Place): Records {
    return withoutHiddenRequests(this.#parts.planning.records(person, place), viewerOf(person, place, this.#parts));
  }

  /** Requests and audit records to show to this person. They do not even name a guest that is hidden from them. */
  records(person: Person, place: Place): Records {
    const { planning, store } = this.#parts;
    return recordsToShow(planning.records(person, place), viewerOf(person, place, this.#parts), (id) =>
      store.request(id),
    );
  }

  /** Whether an alert is also about the trouble of a guest that is hidden from this person. */
  async isAlsoOfOthers(id: string, person: Person, place: Place): Promise<boolean> {
    const incident = await this.#parts.incidents.get(id);
    return isAlsoOfOthers(incident, await viewerOf(person, place, this.#parts).sight(incident.cluster));
  }

  /** The incidents of the clusters that this person may see, without what they say of hidden guests. */
  alerts(person: Person, place: Place): Alerts {
    const { incidents } = this.#parts;
    const viewer = viewerOf(person, place, this.#parts);
    const clusterNames = lazy(() => this.clusters(person, place));
    const redact = async (incident: Incident) => {
      if (!clusterNames().includes(incident.cluster)) return undefined;
      return visibleIncident(incident, await viewer.sight(incident.cluster));
    };
    return {
      list: ({ limit = 500, ...filter }) =>
        firstVisible(
          limit,
          (rows) => incidents.list({ ...filter, limit: rows }),
          async (incident) => {
            const redacted = await redact(incident);
            if (!redacted) return undefined;
            if (filter.states && !filter.states.includes(redacted.state)) return undefined;
            return redacted;
          },
        ),
      get: async (id) => (await redact(await incidents.get(id))) ?? incidents.unknown(id),
      card: (incident) => incidents.card(incident),
      async silences(cluster) {
        const silences = await incidents.silences(cluster);
        if (silences.length === 0) return silences;
        return jsonWithoutHidden(silences, await viewer.sight(cluster));
      },
      async systems(cluster) {
        const sight = await viewer.sight(cluster);
        const orders = await incidents.orders(cluster);
        return incidents.systems(cluster)?.map((report) => heededReport(visibleReport(report, sight), orders));
      },
      orders: (cluster) => incidents.orders(cluster),
      backupNights: (cluster) => incidents.backupNights(cluster),
    };
  }

  read(command: Command, person: Person, place: Place, cluster: string | undefined): ReadContext {
    const { clusters, config, github, judge, people, planning, readOnly, registry, store } = this.#parts;
    const scene = planning.scene(person, place, cluster ?? '');
    const kept = recordsOf(store, people);
    const clusterName = cluster ?? onlyClusterName(clusters);
    const may = (action: string, guest?: Guest) => {
      let resource = clusterOrBot(clusterName);
      if (guest && clusterName !== undefined) resource = guestResource(clusterName, guest);
      return (
        judge.decide(question(scene, action, 'read', resource, { early: guest === undefined })).answer !== 'denied'
      );
    };
    const clusterNames = lazy(() => this.clusters(person, place));
    let reader: VisibleCluster | undefined;
    const requireCluster = (): ClusterConnection =>
      clusters.get(cluster ?? '') ??
      fail('bad-input', {
        what: `${command.name} was not run: which cluster?`,
        why: 'No cluster was named',
        next: howToNameCluster(clusterNames()),
      });
    return {
      ...this.ask(person, place, cluster),
      get reader() {
        reader ??= planning.viewFor(person, place, requireCluster().reader());
        return reader;
      },
      get nodes() {
        return planning.nodes(requireCluster().name);
      },
      sites: sitesOf(config, cluster ?? ''),
      bot: botHome(config),
      menu: async () => (await this.runnable(person, place, clusterName)).map(menuEntry),
      mayRun: (commandName) => {
        const other = registry.commands.get(commandName);
        return other !== undefined && this.mayRun(other, person, place, clusterName);
      },
      may,
      could: async (commandName, personId, guest) => {
        const other = this.#requireCommand(commandName);
        const subject = personId === person.id ? person : await this.#lookUpPerson(personId, place);
        const { name } = requireCluster();
        const resource = guest ? guestResource(name, guest) : anyGuest(name);
        return verdictFor(judge, other, planning.scene(subject, place, name), resource);
      },
      records: this.records(person, place),
      get clusters() {
        return clusterNames();
      },
      github: { keys: (login, options) => github.keys(login, options) },
      factor: this.#parts.factor,
      kept,
      alerts: this.alerts(person, place),
      monitoring: monitored(config.clusters[cluster ?? '']),
      get holds() {
        return readOnly.holds.filter(({ cluster }) => cluster === undefined || clusterNames().includes(cluster));
      },
      findPerson: finder(people, kept, place.platform),
      people: () => everybody(people, kept),
      defaults: planning.defaults(cluster ?? [...clusters.keys()][0] ?? ''),
    };
  }

  #requireCommand(name: string): Command {
    const command = this.#parts.registry.commands.get(name);
    if (command) return command;
    return fail('not-found', {
      what: `There is no command ${name}`,
      why: 'So the policies were not asked',
      next: '{root}help lists all commands',
    });
  }

  /** Throws Failed if the person's roles cannot be looked up now. */
  async #lookUpPerson(id: string, place: Place): Promise<Person> {
    const { person, doubt } = await this.#parts.people.lookUp(id, place.platform);
    if (!doubt) return person;
    return fail('unavailable', {
      what: 'Not known right now: somebody’s roles',
      why: doubt,
      next: 'try again in a minute',
    });
  }

  /** The names of the clusters that this person may know of. */
  clusters(person: Person, place: Place): readonly string[] {
    return this.#parts.planning.clusters(person, place);
  }

  /** The commands that this person may run. Each costs a question to the policies, so the list is cached by all their inputs. */
  async runnable(person: Person, place: Place, cluster: string | undefined): Promise<readonly Command[]> {
    const { planning, registry } = this.#parts;
    const scene = planning.scene(person, place, cluster ?? '');
    const key = JSON.stringify([reading(scene), cluster]);
    const cached = this.#menus.get(key);
    if (cached) return cached;
    const allowed = (slice: readonly Command[]) => slice.filter((command) => this.#mayRun(command, scene, cluster));
    const commands = await inSlices([...registry.commands.values()], allowed, COMMANDS_PER_SLICE);
    if (this.#menus.size >= MAX_CACHED_MENUS) this.#menus.clear();
    this.#menus.set(key, commands);
    return commands;
  }

  mayRun(command: Command, person: Person, place: Place, cluster: string | undefined): boolean {
    return this.#mayRun(command, this.#parts.planning.scene(person, place, cluster ?? ''), cluster);
  }

  #mayRun(command: Command, scene: Scene, cluster: string | undefined): boolean {
    const { judge } = this.#parts;
    const isNotDenied = (resource: Resource) =>
      judge.decide(question(scene, command.action, command.risk, resource)).answer !== 'denied';
    if ('turn' in command) return isNotDenied(clusterOrBot(cluster));
    if ('tell' in command) return isNotDenied({ type: 'Cluster', cluster: cluster ?? '' });
    if (command.risk === 'control') {
      // Such a command is judged for each request. It is listed for a person who could use it on a request of their own.
      const requester = scene.person.id;
      const ownRequest = { cluster: cluster ?? '', id: '', requester, command: '', action: '', risk: 'routine' };
      return isNotDenied(requestResource(ownRequest));
    }
    const resource = clusterOrBot(command.needsCluster === false ? undefined : cluster);
    return judge.allows(question(scene, command.action, command.risk, resource, { early: true }));
  }
}

/** Computes the value when it is first asked for, and keeps it. */
function lazy<T>(compute: () => T): () => T {
  let computed: { readonly value: T } | undefined;
  return () => {
    computed ??= { value: compute() };
    return computed.value;
  };
}
