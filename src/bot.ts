import type { People } from './access/people.ts';
import type { ReadOnly } from './access/read-only.ts';
import type { SecondFactor } from './access/second-factor.ts';
import type { SeenNames } from './access/seen-names.ts';
import { type BotParts, type RequestSide, requestSide } from './bot-parts.ts';
import { connectChats } from './chat/connect.ts';
import { ChatReceiver } from './chat/receive.ts';
import type { Platform } from './core/chat.ts';
import type { Observation } from './core/news.ts';
import type { StoredOffer } from './core/store.ts';
import { AuditAnchors } from './health/audit-anchors.ts';
import { Heartbeat } from './health/heartbeat.ts';
import { metricsText } from './health/metrics.ts';
import { Incidents } from './incidents/incidents.ts';
import { Pagers } from './incidents/pagers.ts';
import { type Seen, seenBy } from './incidents/seen.ts';
import { chatWithPrefix } from './messages/command-prefix.ts';
import { elsewhere } from './messages/fallback.ts';
import { changedKeyNotice } from './messages/host-key-notice.ts';
import { linkFinder } from './messages/links.ts';
import type { Notices } from './messages/notices.ts';
import { Outbox } from './messages/outbox.ts';
import { Poller } from './monitoring/poller.ts';
import { serveWebhooks, type Webhooks } from './monitoring/webhooks.ts';
import { Lapses } from './requests/lapses.ts';
import type { RequestMessages } from './requests/messages.ts';
import type { Override } from './requests/override.ts';
import { type Planning, rootOf } from './requests/planning.ts';
import { LastCheck } from './requests/recheck.ts';
import { Reminders } from './requests/reminders.ts';
import type { Requests } from './requests/requests.ts';
import { Alive, type Gap, gapNotice } from './runs/downtime.ts';
import type { RunnerSide } from './runs/parts.ts';
import { Runner } from './runs/runner.ts';
import { Schedules } from './schedules/schedules.ts';
import { Selftests } from './selftest/selftests.ts';
import { type LeaderSide, readLeftLetters } from './spread/leader.ts';
import { Spread } from './spread/spread.ts';

/** How often deadlines are looked at, and how often a standby tries to lead, milliseconds. */
const TICK = 5000;
const STANDBY_TRY = 1000;
/** No platform repeats a delivery for longer than hours; how long they are remembered, and how often the old ones go. */
const DELIVERIES_KEPT = 7 * 24 * 3_600_000;
const FORGETS = 3_600_000;
/** How long resolved incidents are listed. */
const INCIDENTS_KEPT = 90 * 24 * 3_600_000;

/** How long requests that are over can be looked at, with their plans and steps: whoever asks what was done a year ago. The audit stays for good. */
const REQUESTS_KEPT = 400 * 24 * 3_600_000;

export type { BotParts };

/** The whole bot: waits until it leads, resumes what was under way, then opens the chats. With `spread` it has clusters while it waits. */
export class Bot {
  readonly receiver: ChatReceiver;
  readonly requests: Requests;
  readonly recheck: LastCheck;
  readonly runner: Runner;
  readonly outbox: Outbox;
  readonly automations: Schedules;
  readonly selftests: Selftests;
  readonly incidents: Incidents;
  readonly poller: Poller;
  readonly #parts: BotParts;
  readonly #messages: RequestMessages;
  readonly #readOnly: ReadOnly;
  readonly #override: Override;
  readonly #reminders: Reminders;
  readonly #lapses: Lapses;
  readonly #anchors: AuditAnchors;
  readonly #secondFactor: SecondFactor;
  readonly #names: SeenNames;
  readonly #heartbeat: Heartbeat | undefined;
  readonly pagers: Pagers;
  readonly #leader: LeaderSide;
  /** With it, each cluster has a poller and a runner at its owner, and `poller` rests. */
  readonly #spread: Spread | undefined;
  #webhooks: Webhooks | undefined;
  /** Platforms that could not be reached yet; undefined before the first try. */
  #away: ReadonlySet<Platform> | undefined;
  readonly #stop = new AbortController();
  #ticking: Promise<void> = Promise.resolve();
  readonly #alive: Alive;
  readonly #notices: Notices;
  #leading = false;

  constructor(given: BotParts) {
    const nameOf = (id: string) => side.people.nameOf(id);
    const links = linkFinder(given);
    const chats = given.chats.map((chat) => chatWithPrefix(chat, rootOf(chat, given.config), nameOf, links));
    const parts = { ...given, chats };
    this.#parts = parts;
    const { config, store, clock, log, onBroken } = parts;
    const outbox = new Outbox({
      store,
      chats,
      clock,
      log,
      limit: config.undelivered * 1000,
      elsewhere: elsewhere(config),
    });
    const side = requestSide(parts, outbox, (cluster) => this.incidents.systems(cluster));
    const { people, planning, messages, requests, notices } = side;
    this.outbox = outbox;
    this.requests = requests;
    this.#messages = messages;
    this.#notices = notices;
    this.#readOnly = side.readOnly;
    this.#names = side.names;
    this.#secondFactor = side.secondFactor;
    this.#override = side.override;
    this.#alive = new Alive(store, clock);
    this.#reminders = new Reminders({ config, store, people, planning, messages, clock });
    this.#lapses = new Lapses({ ...side, config, store, outbox, clock, log, onBroken });
    this.recheck = new LastCheck({ ...side, store, clock, log });
    const runs = this.#runnerSide(people, planning);
    const leader = this.#leaderSide(runs, notices);
    this.#leader = leader;
    const watching = {
      ...parts,
      clusters: side.clusters,
      pbs: new Map((parts.pbs ?? []).map((connection) => [connection.name, connection])),
      nodes: new Map(parts.ssh.map(({ cluster, reader }) => [cluster, reader])),
    };
    this.poller = new Poller({ ...watching, onNews: leader.news });
    const owning = { ...watching, notices, ssh: side.ssh, side: runs, leader, loadNames: () => side.names.load() };
    const spread = config.spread && 'url' in config.store ? new Spread({ ...owning, ...config.store }) : undefined;
    this.#spread = spread;
    // Runs of a cluster that nobody has any more are the leader's to end.
    const leaves = (cluster: string) => spread !== undefined && !spread.isGone(cluster);
    this.runner = new Runner({ ...side, store, clock, log, side: runs, leaves, onBroken });
    requests.onApproved = () => void (spread ?? this.runner).wake();
    this.#anchors = new AuditAnchors({ config, store, outbox, notices, clock, log });
    messages.onChanged = () => this.#anchors.soon();
    for (const connection of parts.ssh)
      connection.onChangedKey?.((changed) => {
        (spread ?? leader).hostKey(connection.cluster, changed).catch(onBroken);
      });
    const incidents = this.#makeIncidents(side, spread?.summaries.seen ?? seenBy(this.poller));
    this.incidents = incidents;
    this.pagers = new Pagers({
      config,
      store,
      notices,
      clock,
      log,
      card: (incident, escalation) => incidents.card(incident, escalation),
    });
    incidents.pagers = this.pagers;
    const leading = () => this.connected && !spread?.stalled.length;
    const looks = () => this.#looks();
    this.#heartbeat = config.deadMan && new Heartbeat({ ...config.deadMan, clock, log, leading, looks });
    const working = { ...side, incidents, log };
    const stands = async (offer: StoredOffer) =>
      (await incidents.stands(offer)) || (await this.#messages.stands(offer)) || notices.stands(offer);
    const selftests = new Selftests({ ...side, log, wished: parts.wished, onBroken });
    this.selftests = selftests;
    this.receiver = new ChatReceiver({ ...working, notices: { stands }, selftests, aliases: parts.aliases });
    this.automations = new Schedules({ ...working, automations: parts.automations, onBroken });
  }

  /** What the runner asks of the rest. */
  #runnerSide(people: People, planning: Planning): RunnerSide {
    const messages = this.#messages;
    return {
      lastCheck: (request) => this.recheck.check(request),
      changed: async (id, line) => {
        if (line !== undefined) return messages.draw(id, line);
        await messages.changed(id);
        await this.automations.changed(id);
      },
      stepEnded: (request, step, lines) => messages.stepEnded(request, step, lines),
      mayRunAgain: (cluster, off, unseen) => planning.mayRunAgain(cluster, off, unseen),
      nameOf: (id) => people.nameOf(id),
    };
  }

  #leaderSide(runs: RunnerSide, notices: Notices): LeaderSide {
    return {
      ...runs,
      news: (cluster, news) => this.incidents.take(cluster, news),
      hostKey: (cluster, changed) => notices.post(cluster, changedKeyNotice(changed)),
      redraw: (cluster) => this.#messages.redraw(cluster),
    };
  }

  #makeIncidents({ people, registry }: Pick<RequestSide, 'people' | 'registry'>, seen: Seen): Incidents {
    const { config, store, clock, log } = this.#parts;
    return new Incidents({
      config,
      store,
      outbox: this.outbox,
      clock,
      log,
      known: (command) => registry.commands.has(command),
      nameOf: (id) => people.nameOf(id),
      ...seen,
    });
  }

  get leading(): boolean {
    return this.#leading;
  }

  /** It leads, and every platform is there. */
  get connected(): boolean {
    return this.#leading && this.#away?.size === 0 && this.#parts.chats.every((chat) => !chat.ended?.());
  }

  /** For `/healthz`: what waits, and each platform from which nothing arrives. */
  async status(): Promise<readonly string[]> {
    const ended = this.#parts.chats.flatMap((chat) => {
      const failure = chat.ended?.();
      return failure ? [`${chat.platform} is disconnected: ${failure.why}. Next: ${failure.next}`] : [];
    });
    return [...ended, ...(this.#spread?.status() ?? []), ...(await this.outbox.status())];
  }

  /** Where it takes webhooks, with `hooks:` in the config. */
  get webhooksUrl(): string | undefined {
    return this.#webhooks?.url;
  }

  /** For `/metrics`. */
  metrics(): Promise<string> {
    const { store, clock } = this.#parts;
    return metricsText({
      store,
      outbox: this.outbox,
      clock,
      leading: () => this.#leading,
      watch: this.#spread ?? this.poller,
      commands: this.receiver.commands,
      ...(this.#webhooks ? { hooks: this.#webhooks.counts } : {}),
    });
  }

  #looks(): number | undefined {
    const counts = [...(this.#spread ?? this.poller).counts().values()];
    return counts.length === 0 ? undefined : counts.reduce((sum, { looks }) => sum + looks, 0);
  }

  /** Resolves once this process leads and every chat that can be reached is connected. A standby waits here. */
  async start(): Promise<void> {
    const { store, clock, log, chats, factors } = this.#parts;
    await factors.ready();
    await this.#openWebhooks();
    while (!(await this.#lead())) {
      log.debug({}, 'another process leads; standing by');
      await clock.wait(STANDBY_TRY, this.#stop.signal);
      if (this.#stop.signal.aborted) return;
    }
    this.#leading = true;
    this.runner.absence = await this.#alive.absence();
    const gap = await this.#alive.gapBeforeStart();
    await this.#alive.sign();
    await store.beginSealing(clock.now());
    await this.#readOnly.load();
    await this.#names.load();
    await this.#spread?.refresh();
    this.#away = await connectChats({ chats, desk: this.receiver, clock, log, signal: this.#stop.signal });
    await this.#messages.redraw();
    await this.outbox.resume();
    await this.#postGap(gap);
    await this.incidents.resume();
    await this.requests.expire();
    await this.requests.recount();
    if (this.#spread) await this.#spread.lead();
    else await readLeftLetters({ ...this.#parts, leader: this.#leader }, (heard) => this.poller.hear(heard));
    await this.runner.wake();
    await this.#alive.started();
    this.#ticking = this.#tick();
    this.pagers.start();
    if (!this.#spread && this.#parts.polls !== 'by hand') this.poller.start();
    this.#heartbeat?.start();
    this.#anchors.start();
  }

  async #postGap(gap: Gap | undefined): Promise<void> {
    if (!gap) return;
    for (const [name, { zone, watch }] of Object.entries(this.#parts.config.clusters))
      if (watch.enabled) await this.#notices.post(name, gapNotice(name, gap, zone));
  }

  async #lead(): Promise<boolean> {
    const { store, onBroken } = this.#parts;
    if (this.#spread && !(await this.#spread.join())) return false;
    return store.lead((why) => onBroken(new Error(`this process no longer leads: ${why}`)));
  }

  /** Also of a standby: a node sends to whatever address it was given, and only once. */
  async #openWebhooks(): Promise<void> {
    const { config, store, clock, log } = this.#parts;
    if (!config.hooks) return;
    const hear = (observation: Observation) => (this.#spread ?? this.poller).hear(observation);
    this.#webhooks = await serveWebhooks({
      config,
      where: config.hooks,
      hear,
      store,
      leading: () => this.#leading,
      clock,
      log,
    });
    log.info({ url: this.#webhooks.url }, 'listens for webhooks');
  }

  async #tick(): Promise<void> {
    const { clock, onBroken, store } = this.#parts;
    let forgot = Number.NEGATIVE_INFINITY;
    while (!this.#stop.signal.aborted) {
      try {
        await this.#postGap(this.#alive.standstill());
        await this.#alive.sign();
        if (await this.#readOnly.tick()) await this.#messages.redraw();
        await this.requests.expire();
        await this.requests.recount();
        await this.#reminders.tick();
        this.#lapses.tick();
        await this.#override.tick();
        await this.runner.wake();
        this.automations.tick();
        await this.selftests.tick();
        await this.#webhooks?.takeUp();
        await this.#spread?.refresh();
        await this.incidents.tick();
        await this.#secondFactor.tick();
        if (clock.now() - forgot >= FORGETS) {
          forgot = clock.now();
          await store.forgetDeliveries(forgot - DELIVERIES_KEPT);
          await store.forgetIncidents(forgot - INCIDENTS_KEPT);
          await store.forgetRequests(forgot - REQUESTS_KEPT);
        }
      } catch (error) {
        onBroken(error);
        return;
      }
      await clock.wait(TICK, this.#stop.signal);
    }
  }

  /** No new requests; runs stop between looks and resume at the next start. */
  async stop(): Promise<void> {
    const { chats, clusters, ssh, pbs = [], kubernetes, store } = this.#parts;
    this.#stop.abort();
    await this.#webhooks?.stop();
    await this.#heartbeat?.stop();
    await this.pagers.stop();
    await this.#spread?.stop();
    await this.poller.stop();
    await this.automations.stop();
    await this.selftests.stop();
    await this.runner.stop();
    await this.#ticking;
    await this.#lapses.settled();
    await this.incidents.settled();
    await this.#anchors.stop();
    this.outbox.stop();
    await this.outbox.settled();
    await Promise.allSettled([...chats.map((chat) => chat.stop()), this.#parts.github.close()]);
    const connections = [...clusters, ...ssh, ...pbs, ...(kubernetes?.values() ?? [])];
    await Promise.allSettled(connections.map((connection) => connection.close()));
    await this.#parts.factors.close();
    if (this.#leading) await this.#alive.signOff().catch(() => undefined);
    await store.close();
    this.#leading = false;
  }
}
