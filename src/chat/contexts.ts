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

const COMMANDS_AT_ONCE = 5;
/** All are dropped beyond: each is of use for one minute of the clock. */
const MENUS_KEPT = 64;

/** What a handler is given to work with: only what this person, in this place, may see. */
export class Contexts {
  readonly #parts: ChatParts;
  readonly #menus = new Map<string, readonly Command[]>();

  constructor(parts: ChatParts) {
    this.#parts = parts;
  }

  ask(person: Person, place: Place, cluster: string | undefined): AskContext {
    const { clock, config } = this.#parts;
    const first = Object.values(config.clusters)[0];
    return {
      asker: person,
      clock,
      root: rootOf(place, config),
      zone: (cluster === undefined ? first : config.clusters[cluster])?.zone ?? 'UTC',
    };
  }

  /** Requests to act on: only those that change no guest that is hidden from this person. */
  requests(person: Person, place: Place): Records {
    return withoutHiddenRequests(this.#parts.planning.records(person, place), viewerOf(person, place, this.#parts));
  }

  /** The same to be shown, and the audit: they name no such guest either. */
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

  /** Incidents of the clusters this person may see, without what they say of hidden guests. */
  alerts(person: Person, place: Place): Alerts {
    const { incidents } = this.#parts;
    const viewer = viewerOf(person, place, this.#parts);
    const clusters = once(() => this.clusters(person, place));
    const shown = async (incident: Incident) =>
      clusters().includes(incident.cluster)
        ? visibleIncident(incident, await viewer.sight(incident.cluster))
        : undefined;
    return {
      list: ({ limit = 500, ...filter }) =>
        firstVisible(
          limit,
          (most) => incidents.list({ ...filter, limit: most }),
          async (incident) => {
            const seen = await shown(incident);
            return seen && (filter.states?.includes(seen.state) ?? true) ? seen : undefined;
          },
        ),
      get: async (id) => (await shown(await incidents.get(id))) ?? incidents.unknown(id),
      card: (incident) => incidents.card(incident),
      async silences(cluster) {
        const all = await incidents.silences(cluster);
        return all.length === 0 ? all : jsonWithoutHidden(all, await viewer.sight(cluster));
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
    const name = cluster ?? (clusters.size === 1 ? [...clusters.keys()][0] : undefined);
    const here: Resource = name === undefined ? { type: 'Bot' } : { type: 'Cluster', cluster: name };
    const may = (action: string, guest?: Guest) => {
      const about = guest && name !== undefined ? guestResource(name, guest) : here;
      return judge.decide(question(scene, action, 'read', about, { early: guest === undefined })).answer !== 'denied';
    };
    const seen = once(() => this.clusters(person, place));
    let reader: VisibleCluster | undefined;
    const named = (): ClusterConnection =>
      clusters.get(cluster ?? '') ??
      fail('bad-input', {
        what: `${command.name} was not run: which cluster?`,
        why: 'No cluster was named',
        next: nameOne(seen()),
      });
    return {
      ...this.ask(person, place, cluster),
      get reader() {
        reader ??= planning.viewFor(person, place, named().reader());
        return reader;
      },
      get nodes() {
        return planning.nodes(named().name);
      },
      sites: sitesOf(config, cluster ?? ''),
      bot: botHome(config),
      menu: async () => (await this.runnable(person, place, name)).map(menuEntry),
      mayRun: (asked) => {
        const found = registry.commands.get(asked);
        return found !== undefined && this.mayRun(found, person, place, name);
      },
      may,
      could: async (asked, who, guest) => {
        const found = registry.commands.get(asked);
        if (!found)
          return fail('not-found', {
            what: `There is no command ${asked}`,
            why: 'So the policies were not asked',
            next: '{root}help lists all commands',
          });
        const { person: other, doubt } = who === person.id ? { person } : await people.lookUp(who, place.platform);
        if (doubt)
          return fail('unavailable', {
            what: 'Not known right now: somebody’s roles',
            why: doubt,
            next: 'try again in a minute',
          });
        const on = named().name;
        const about = guest ? guestResource(on, guest) : anyGuest(on);
        return verdictFor(judge, found, planning.scene(other, place, on), about);
      },
      records: this.records(person, place),
      get clusters() {
        return seen();
      },
      github: { keys: (login, options) => github.keys(login, options) },
      factor: this.#parts.factor,
      kept,
      alerts: this.alerts(person, place),
      monitoring: monitored(config.clusters[cluster ?? '']),
      get holds() {
        return readOnly.holds.filter(({ cluster }) => cluster === undefined || seen().includes(cluster));
      },
      findPerson: finder(people, kept, place.platform),
      people: () => everybody(people, kept),
      defaults: planning.defaults(cluster ?? [...clusters.keys()][0] ?? ''),
    };
  }

  /** Names of the clusters this person may know of. */
  clusters(person: Person, place: Place): readonly string[] {
    return this.#parts.planning.clusters(person, place);
  }

  /** One question to the policies per command, so the answer is kept under all that they are told. */
  async runnable(person: Person, place: Place, cluster: string | undefined): Promise<readonly Command[]> {
    const { planning, registry } = this.#parts;
    const scene = planning.scene(person, place, cluster ?? '');
    const key = JSON.stringify([reading(scene), cluster]);
    const known = this.#menus.get(key);
    if (known) return known;
    const allowed = (some: readonly Command[]) => some.filter((command) => this.#mayRun(command, scene, cluster));
    const commands = await inSlices([...registry.commands.values()], allowed, COMMANDS_AT_ONCE);
    if (this.#menus.size >= MENUS_KEPT) this.#menus.clear();
    this.#menus.set(key, commands);
    return commands;
  }

  mayRun(command: Command, person: Person, place: Place, cluster: string | undefined): boolean {
    return this.#mayRun(command, this.#parts.planning.scene(person, place, cluster ?? ''), cluster);
  }

  #mayRun(command: Command, scene: Scene, cluster: string | undefined): boolean {
    const { judge } = this.#parts;
    const { person } = scene;
    const resource =
      (command.needsCluster === false && !('turn' in command)) || cluster === undefined
        ? ({ type: 'Bot' } as const)
        : ({ type: 'Cluster', cluster } as const);
    if ('turn' in command)
      return judge.decide(question(scene, command.action, command.risk, resource)).answer !== 'denied';
    if ('tell' in command) {
      const where = { type: 'Cluster', cluster: cluster ?? '' } as const;
      return judge.decide(question(scene, command.action, command.risk, where)).answer !== 'denied';
    }
    // Judged per request: who might do it to a request of their own is told that there is such a command.
    if (command.risk === 'control') {
      const own = { cluster: cluster ?? '', id: '', requester: person.id, command: '', action: '', risk: 'routine' };
      return judge.decide(question(scene, command.action, command.risk, requestResource(own))).answer !== 'denied';
    }
    return judge.allows(question(scene, command.action, command.risk, resource, { early: true }));
  }
}

function once<T>(work: () => T): () => T {
  let done: { readonly value: T } | undefined;
  return () => {
    done ??= { value: work() };
    return done.value;
  };
}

/** What to do when the cluster is not clear; names none that is not seen anyway. */
export function nameOne(seen: readonly string[]): string {
  return seen.length > 0
    ? `add cluster:${seen.join(' or cluster:')}`
    : 'ask an admin for a role; {root}whoami shows yours';
}
