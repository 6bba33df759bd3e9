import { plainGuestResource, verdictForCommand } from '../../access/command-verdict.ts';
import { firstVisibleRows } from '../../access/first-visible.ts';
import { listKnownPeople, personFinder, recordsWithCurrentIds } from '../../access/github-links.ts';
import { personResolver } from '../../access/named-people.ts';
import {
  changedGuestResource,
  guestResource,
  type PolicyScene,
  policyQuestion,
  readingContext,
  requestResource,
} from '../../access/policy-questions.ts';
import { redactedRecords, withoutHiddenRequests } from '../../access/visible-requests.ts';
import { configuredBackupServers } from '../../config/backup-servers.ts';
import { botHome } from '../../config/bot-home.ts';
import { configuredSites } from '../../config/sites.ts';
import type { AlertReader, Incident } from '../../core/alerts/incident.ts';
import { applyOrdersToReport } from '../../core/alerts/keep-off.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { ClusterConnection, ClusterReader, Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import type { JudgedGuest } from '../../core/cluster/guests.ts';
import type {
  Command,
  CommandContext,
  MonitoredView,
  ReadContext,
  RequestHistory,
  ShowProgress,
} from '../../core/commands/command.ts';
import { fail } from '../../core/failure.ts';
import { redactHiddenGuestsInJson } from '../../core/people/guest-visibility.ts';
import type { Person } from '../../core/people/person.ts';
import type { PolicyResource } from '../../core/people/policy.ts';
import { findSpares } from '../../core/recovery/lost-cluster.ts';
import { readScheduleMemory } from '../../core/store/schedule-memory.ts';
import type { GuestNowhere } from '../../core/store/set-aside.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { inSlices } from '../../core/waiting/slices.ts';
import { readAlertsOfTwins } from '../../incidents/other-cluster.ts';
import {
  concernsHiddenGuests,
  visibleIncident,
  visibleNowhere,
  visibleOutcomes,
} from '../../incidents/visible-incident.ts';
import { visibleSystemReport } from '../../incidents/visible-system-report.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import { personalMenu } from '../answers/personal-menu.ts';
import type { ChatParts } from '../dependencies.ts';
import { clusterOrBot, onlyClusterName } from '../targets/choose-cluster.ts';
import { visibleLastSeen } from '../targets/cluster-contents.ts';
import { howToNameCluster } from '../targets/which-cluster.ts';
import { monitoringSettingsOf } from './monitoring-settings.ts';
import { viewerOf } from './viewer.ts';

/** The policies are asked about this many commands before other work gets a turn. */
const COMMANDS_PER_SLICE = 5;
/** At this size the cache of menus is emptied. Little is lost, since each entry is valid for one minute of the clock only. */
const MAX_CACHED_MENUS = 64;

/** Builds the contexts that handlers work with. They hold only what this person, in this channel, may see. */
export class HandlerContexts {
  readonly #parts: ChatParts;
  readonly #menus = new Map<string, readonly Command[]>();

  constructor(parts: ChatParts) {
    this.#parts = parts;
  }

  askContext(person: Person, place: ChatPlace, cluster: string | undefined): CommandContext {
    const { clock, config } = this.#parts;
    const clusterConfig = cluster === undefined ? Object.values(config.clusters)[0] : config.clusters[cluster];
    return {
      asker: person,
      clock,
      root: commandPrefixAt(place, config),
      zone: clusterConfig?.zone ?? 'UTC',
    };
  }

  /** The requests that this person can act on: those that change no guest that is hidden from them. */
  requests(person: Person, place: ChatPlace): RequestHistory {
    return withoutHiddenRequests(this.#parts.planning.records(person, place), viewerOf(person, place, this.#parts));
  }

  /** Requests and audit records to show to this person. They do not even name a guest that is hidden from them. */
  records(person: Person, place: ChatPlace): RequestHistory {
    const { planning, store } = this.#parts;
    return redactedRecords(planning.records(person, place), viewerOf(person, place, this.#parts), (id) =>
      store.request(id),
    );
  }

  async coversHiddenGuests(id: string, person: Person, place: ChatPlace): Promise<boolean> {
    const incident = await this.#parts.incidents.get(id);
    return concernsHiddenGuests(incident, await viewerOf(person, place, this.#parts).sight(incident.cluster));
  }

  /** The incidents of the clusters that this person may see, without what they say of hidden guests. */
  alerts(person: Person, place: ChatPlace): AlertReader {
    const { clusters, incidents, store } = this.#parts;
    const viewer = viewerOf(person, place, this.#parts);
    const clusterNames = lazy(() => this.visibleClusters(person, place));
    const redact = async (incident: Incident) => {
      if (!clusterNames().includes(incident.cluster)) return undefined;
      return visibleIncident(incident, await viewer.sight(incident.cluster));
    };
    return {
      list: (filter) =>
        firstVisibleRows(
          filter,
          (some) => incidents.list(some),
          async (incident) => {
            const redacted = await redact(incident);
            if (!redacted) return undefined;
            if (filter.states && !filter.states.includes(redacted.state)) return undefined;
            return redacted;
          },
        ),
      async ofTwins(names) {
        const found = clusters.size > 1 ? await readAlertsOfTwins(store, names) : [];
        const marked = found.map(
          ({ alert, raisedIn }): Incident =>
            clusterNames().includes(raisedIn) ? alert : { ...alert, isOfHiddenCluster: true },
        );
        return (await Promise.all(marked.map(redact))).filter((alert) => alert !== undefined);
      },
      async guestsNowhere(cluster, listed) {
        const guests = await incidents.guestsNowhere(cluster, listed);
        if (guests.length === 0) return guests;
        const maySee = async ({ asPlanned }: GuestNowhere) =>
          asPlanned ? viewer.sees(changedGuestResource(asPlanned)) : !(await viewer.sight(cluster)).isLimited;
        const seen = await Promise.all(guests.map(maySee));
        return visibleNowhere(
          guests,
          (guest) => seen[guests.indexOf(guest)] === true,
          (name) => clusterNames().includes(name),
        );
      },
      get: async (id) => (await redact(await incidents.get(id))) ?? incidents.failNotFound(id),
      card: (incident) => incidents.card(incident),
      async silences(cluster) {
        const silences = await incidents.silences(cluster);
        if (silences.length === 0) return silences;
        return redactHiddenGuestsInJson(silences, await viewer.sight(cluster));
      },
      async exceptions(cluster) {
        const exceptions = await incidents.exceptions(cluster);
        if (exceptions.length === 0) return exceptions;
        const sight = await viewer.sight(cluster);
        // An entry of the config may name the site or the disk of any guest.
        const visible = exceptions.filter(({ source }) => source !== 'config' || !sight.isLimited);
        return redactHiddenGuestsInJson(visible, sight);
      },
      async systems(cluster) {
        const sight = await viewer.sight(cluster);
        const orders = await incidents.orders(cluster);
        return incidents
          .systems(cluster)
          ?.map((report) => applyOrdersToReport(visibleSystemReport(report, sight), orders));
      },
      outcomes: async (cluster) => visibleOutcomes(await incidents.outcomes(cluster), await viewer.sight(cluster)),
      orders: (cluster) => incidents.orders(cluster),
      hasAgentAnswered: (cluster, vmid) => incidents.hasAgentAnswered(cluster, vmid),
      backupTests: async (cluster) =>
        redactHiddenGuestsInJson(await incidents.backupTests(cluster), await viewer.sight(cluster)),
      backupNights: (cluster) => incidents.backupNights(cluster),
    };
  }

  monitored(person: Person, place: ChatPlace): MonitoredView {
    const alerts = this.alerts(person, place);
    return {
      alerts,
      lastSeen: (cluster) => visibleLastSeen(cluster, { person, place }, this.#parts),
      isSilent: (cluster) => this.#parts.memories.isSilent(cluster),
      sight: viewerOf(person, place, this.#parts).sight,
      coversHiddenGuests: (id) => this.coversHiddenGuests(id, person, place),
      othersOnCard: async (alert) => {
        const ids = this.#parts.incidents.onCardOf(alert, place).map(({ id }) => id);
        return (await alerts.list({ states: ['open'] })).filter(({ id }) => id !== alert.id && ids.includes(id));
      },
    };
  }

  readContext(
    command: Command,
    person: Person,
    place: ChatPlace,
    cluster: string | undefined,
    showProgress?: ShowProgress,
    everything?: ClusterReader,
  ): ReadContext {
    const { changeHold, clusters, config, github, judge, people, planning, readOnly, registry, store } = this.#parts;
    const scene = planning.scene(person, place, cluster ?? '');
    const kept = recordsWithCurrentIds(store, people);
    const clusterName = cluster ?? onlyClusterName(clusters);
    const may = (action: string, on?: JudgedGuest | Pick<Guest, 'node'>) => {
      let resource = clusterOrBot(clusterName);
      if (on && clusterName !== undefined)
        resource =
          'vmid' in on ? guestResource(clusterName, on) : { type: 'Node', cluster: clusterName, node: on.node };
      return (
        judge.decide(policyQuestion(scene, action, 'read', resource, { early: on === undefined })).answer !== 'denied'
      );
    };
    const clusterNames = lazy(() => this.visibleClusters(person, place));
    let reader: VisibleCluster | undefined;
    const requireCluster = (): ClusterConnection =>
      clusters.get(cluster ?? '') ??
      fail('bad-input', {
        what: `${command.name} ${WAS_NOT_RUN}: which cluster?`,
        why: 'No cluster was named',
        next: howToNameCluster(clusterNames()),
      });
    return {
      ...this.askContext(person, place, cluster),
      showProgress,
      get reader() {
        reader ??= planning.viewFor(person, place, everything ?? requireCluster().reader());
        return reader;
      },
      get nodes() {
        return planning.nodes(requireCluster().name);
      },
      sites: configuredSites(config, cluster ?? ''),
      bot: botHome(config),
      menu: async () => {
        const meant = clusterNames().filter((name) => clusterName === undefined || name === clusterName);
        return personalMenu(
          await this.runnableCommands(person, place, clusterName),
          meant,
          place.platform,
          this.#parts,
        );
      },
      mayRun: (commandName) => {
        const other = registry.commands.get(commandName);
        return other !== undefined && this.mayRun(other, person, place, clusterName);
      },
      seesAllGuests: async () => !(await viewerOf(person, place, this.#parts).sight(requireCluster().name)).isLimited,
      may,
      verdictFor: async (commandName, personId, guest) => {
        const other = this.#requireCommand(commandName);
        const subject = personId === person.id ? person : await this.#lookUpPerson(personId, place);
        const { name } = requireCluster();
        const resource = guest ? guestResource(name, guest) : plainGuestResource(name);
        return verdictForCommand(judge, other, planning.scene(subject, place, name), resource);
      },
      records: this.records(person, place),
      get clusters() {
        return clusterNames();
      },
      github: { keys: (login, options) => github.keys(login, options) },
      inCluster: (name) => this.readContext(command, person, place, name),
      spares: () =>
        findSpares(cluster ?? '', clusterNames(), this.#parts.memories).flatMap(
          (name) => clusters.get(name)?.reader() ?? [],
        ),
      describeAdmins: () => people.describeRoleHolders('admin'),
      factor: this.#parts.factor,
      kept,
      alerts: this.alerts(person, place),
      usesHa: () => this.#parts.memories.lastSeen(cluster ?? '')?.usesHa,
      traffic: () => this.#parts.memories.traffic?.(cluster ?? '') ?? [],
      get backupServers() {
        return configuredBackupServers(config, clusterNames());
      },
      backupServerFacts: (name) => this.#parts.memories.backupServers?.(name),
      monitoring: monitoringSettingsOf(config.clusters[cluster ?? '']),
      get readOnlyHolds() {
        return [...readOnly.holds, ...changeHold.holds].filter(
          ({ cluster }) => cluster === undefined || clusterNames().includes(cluster),
        );
      },
      findPerson: personFinder(people, kept, place.platform, person.id),
      resolvePerson: personResolver(people, store, place.platform),
      hasLeft: (id) => people.hasLeftEveryChat(id),
      recall: (schema, schedule) =>
        readScheduleMemory(this.#parts, { cluster: requireCluster().name, schedule }, schema),
      people: () => listKnownPeople(people, kept),
      defaults: planning.defaults(cluster ?? [...clusters.keys()][0] ?? ''),
    };
  }

  #requireCommand(name: string): Command {
    const command = this.#parts.registry.commands.get(name);
    if (command) return command;
    return fail('not-found', {
      what: `There is no command ${name}`,
      why: 'The policies can only be checked for a command that exists',
      next: cardText`${asCode('{root}help all')} lists all commands`,
    });
  }

  /** Throws Failed if the person's roles cannot be looked up now. */
  async #lookUpPerson(id: string, place: ChatPlace): Promise<Person> {
    const { person, doubt } = await this.#parts.people.lookUp(id, place.platform);
    if (!doubt) return person;
    return fail('unavailable', {
      what: 'The roles of this person cannot be read right now',
      why: doubt,
      next: 'try again in a minute',
    });
  }

  visibleClusters(person: Person, place: ChatPlace): readonly string[] {
    return this.#parts.planning.visibleClusters(person, place);
  }

  /** The commands that this person may run. Each costs a question to the policies, so the list is cached by all their inputs. */
  async runnableCommands(person: Person, place: ChatPlace, cluster: string | undefined): Promise<readonly Command[]> {
    const { planning, registry } = this.#parts;
    const scene = planning.scene(person, place, cluster ?? '');
    const key = JSON.stringify([readingContext(scene), scene.maySilence, cluster]);
    const cached = this.#menus.get(key);
    if (cached) return cached;
    const allowed = (slice: readonly Command[]) => slice.filter((command) => this.#mayRun(command, scene, cluster));
    const commands = await inSlices([...registry.commands.values()], allowed, COMMANDS_PER_SLICE);
    if (this.#menus.size >= MAX_CACHED_MENUS) this.#menus.clear();
    this.#menus.set(key, commands);
    return commands;
  }

  mayRun(command: Command, person: Person, place: ChatPlace, cluster: string | undefined): boolean {
    return this.#mayRun(command, this.#parts.planning.scene(person, place, cluster ?? ''), cluster);
  }

  #mayRun(command: Command, scene: PolicyScene, cluster: string | undefined): boolean {
    const { judge } = this.#parts;
    const isNotDenied = (resource: PolicyResource) =>
      judge.decide(policyQuestion(scene, command.action, command.risk, resource)).answer !== 'denied';
    if ('switchMode' in command) return isNotDenied(clusterOrBot(cluster));
    if ('actOnAlerts' in command) return isNotDenied({ type: 'Cluster', cluster: cluster ?? '' });
    if (command.risk === 'control') {
      // Such a command is judged for each request. It is listed for a person who could use it on a request of their own.
      const requester = scene.person.id;
      const ownRequest = { cluster: cluster ?? '', id: '', requester, command: '', action: '', risk: 'routine' };
      return isNotDenied(requestResource(ownRequest));
    }
    const resource = clusterOrBot(command.needsCluster === false ? undefined : cluster);
    return judge.allows(policyQuestion(scene, command.action, command.risk, resource, { early: true }));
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
