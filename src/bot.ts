import type { People } from './access/people.ts';
import type { ReadOnlyMode } from './access/read-only.ts';
import type { SecondFactor } from './access/second-factor.ts';
import type { SeenNames } from './access/seen-names.ts';
import { type BotParts, buildRequestPipeline, type RequestPipeline } from './bot-parts.ts';
import { connectChats } from './chat/connect.ts';
import { ChatReceiver } from './chat/receiver.ts';
import { registerMenus } from './chat/register-menu.ts';
import type { Platform } from './core/chat.ts';
import { Failed } from './core/failure.ts';
import type { Observation } from './core/news.ts';
import type { StoredOffer } from './core/store.ts';
import { DAY, HOUR, toMs } from './core/time-units.ts';
import { AuditAnchors } from './health/audit-anchors.ts';
import { Heartbeat } from './health/heartbeat.ts';
import { metricsText } from './health/metrics.ts';
import { Incidents } from './incidents/incidents.ts';
import { type MonitoringFacts, monitoringFactsFrom } from './incidents/monitoring-facts.ts';
import { postMonitoringGap } from './incidents/monitoring-gap.ts';
import { Pagers } from './incidents/pagers.ts';
import { chatWithPrefix } from './messages/command-prefix.ts';
import { createFallbackFinder } from './messages/fallback.ts';
import { changedKeyNotice } from './messages/host-key-notice.ts';
import { linkFinder } from './messages/links.ts';
import type { Notices } from './messages/notices.ts';
import type { OfferChecks } from './messages/offer-checks.ts';
import { Outbox } from './messages/outbox.ts';
import { monitoredBackupJobs } from './monitoring/detectors/backups/last-backups.ts';
import { Poller } from './monitoring/poller.ts';
import { withBackupOwners } from './monitoring/shared-backups/index.ts';
import { serveWebhooks, type Webhooks } from './monitoring/webhooks.ts';
import type { EmergencyOverride } from './requests/emergency-override.ts';
import { LastCheck } from './requests/last-check.ts';
import type { RequestMessages } from './requests/messages.ts';
import { commandPrefixAt, type Planning } from './requests/planning.ts';
import { Reminders } from './requests/reminders.ts';
import type { Requests } from './requests/requests.ts';
import { ResultRechecks } from './requests/result-rechecks.ts';
import { DowntimeTracker } from './runs/downtime.ts';
import { Runner } from './runs/runner.ts';
import type { RunnerHooks } from './runs/runner-hooks.ts';
import { Schedules } from './schedules/schedules.ts';
import { Selftests } from './selftest/selftests.ts';
import { type LeaderSide, readLeftoverLetters } from './spread/leader.ts';
import { Spread } from './spread/spread.ts';

/** How often deadlines are checked. */
const TICK_MS = toMs(5);
/** How often a standby tries to become the leader. */
const STANDBY_RETRY_MS = toMs(1);
export const STANDBY_LINE = 'another process leads; standing by';
/** How often old records are deleted from the store. */
const CLEANUP_INTERVAL_MS = toMs(HOUR);
/** How long deliveries are remembered, so that repeats are ignored. No platform repeats one for longer than some hours. */
const DELIVERIES_KEPT_MS = toMs(7 * DAY);
/** How long resolved incidents are listed. */
const INCIDENTS_KEPT_MS = toMs(90 * DAY);
/** Finished requests are kept with their plans and steps for those who ask what was done a year ago. The audit is never deleted. */
const REQUESTS_KEPT_MS = toMs(400 * DAY);

export type { BotParts };

/**
 * The whole bot. It waits until it is the leader, resumes what was under way, and opens the chats. With `spread` it owns
 * clusters even while it waits.
 */
export class Bot {
  readonly receiver: ChatReceiver;
  readonly requests: Requests;
  readonly recheck: LastCheck;
  readonly runner: Runner;
  readonly outbox: Outbox;
  readonly schedules: Schedules;
  readonly selftests: Selftests;
  readonly offerChecks: OfferChecks;
  readonly incidents: Incidents;
  readonly poller: Poller;
  readonly #parts: BotParts;
  readonly #messages: RequestMessages;
  readonly #readOnly: ReadOnlyMode;
  readonly #override: EmergencyOverride;
  readonly #reminders: Reminders;
  readonly #lapses: ResultRechecks;
  readonly #anchors: AuditAnchors;
  readonly #secondFactor: SecondFactor;
  readonly #names: SeenNames;
  readonly #heartbeat: Heartbeat | undefined;
  readonly pagers: Pagers;
  readonly #leader: LeaderSide;
  /** With `spread`, the owner of each cluster has a poller and a runner for it, and `poller` is not started. */
  readonly #spread: Spread | undefined;
  #webhooks: Webhooks | undefined;
  /** The platforms that could not be reached yet. It is undefined before the first try. */
  #unreachablePlatforms: ReadonlySet<Platform> | undefined;
  readonly #stopping = new AbortController();
  #tickLoop: Promise<void> = Promise.resolve();
  readonly #downtime: DowntimeTracker;
  readonly #notices: Notices;
  #leading = false;

  constructor(given: BotParts) {
    const names = (): People => side.people;
    const links = linkFinder(given);
    const chats = given.chats.map((chat) => chatWithPrefix(chat, commandPrefixAt(chat, given.config), names, links));
    const clusters = withBackupOwners({ ...given, seen: () => ({ ...seen, backupJobs }) });
    const backupJobs = (cluster: string) => monitoredBackupJobs(this.poller.memory(cluster));
    const parts = { ...given, chats, clusters };
    this.#parts = parts;
    const { config, store, clock, log, onBroken } = parts;
    const outbox = new Outbox({
      store,
      chats,
      clock,
      log,
      limit: toMs(config.undelivered),
      elsewhere: createFallbackFinder(config),
    });
    const side = buildRequestPipeline(parts, outbox, (cluster) => this.incidents.systems(cluster));
    const { people, planning, messages, requests, notices } = side;
    this.outbox = outbox;
    this.requests = requests;
    this.#messages = messages;
    this.#notices = notices;
    this.#readOnly = side.readOnly;
    this.#names = side.names;
    this.#secondFactor = side.secondFactor;
    this.#override = side.override;
    this.#downtime = new DowntimeTracker(store, clock);
    this.#reminders = new Reminders({ config, store, people, planning, messages, clock });
    this.#lapses = new ResultRechecks({ ...side, config, store, outbox, clock, log, onBroken });
    this.recheck = new LastCheck({ ...side, store, clock, log });
    const runnerHooks = this.#runnerSide(people, planning);
    const leader = this.#leaderSide(runnerHooks, notices);
    this.#leader = leader;
    const monitoringParts = {
      ...parts,
      clusters: side.clusters,
      pbs: new Map((parts.pbs ?? []).map((connection) => [connection.name, connection])),
      nodes: new Map(parts.ssh.map(({ cluster, reader }) => [cluster, reader])),
    };
    this.poller = new Poller({ ...monitoringParts, onNews: leader.news });
    const ownerParts = {
      ...monitoringParts,
      notices,
      ssh: side.ssh,
      side: runnerHooks,
      leader,
      loadNames: () => side.names.load(),
    };
    const spread = config.spread && 'url' in config.store ? new Spread({ ...ownerParts, ...config.store }) : undefined;
    this.#spread = spread;
    // The leader leaves runs to the owner of their cluster. It ends only those of a cluster that nobody has any more.
    const isLeftToOwner = (cluster: string) => spread !== undefined && !spread.isGone(cluster);
    this.runner = new Runner({ ...side, store, clock, log, side: runnerHooks, leaves: isLeftToOwner, onBroken });
    requests.onApproved = () => void (spread ?? this.runner).wake();
    this.#anchors = new AuditAnchors({ config, store, outbox, notices, clock, log });
    messages.onChanged = () => this.#anchors.anchorNow();
    for (const connection of parts.ssh)
      connection.onChangedKey?.((changed) => {
        (spread ?? leader).hostKey(connection.cluster, changed).catch(onBroken);
      });
    const seen: MonitoringFacts = spread?.summaries.seen ?? monitoringFactsFrom(this.poller);
    side.setups.seenGuest = (cluster, vmid) => {
      const guest = seen.marks(cluster, vmid);
      return guest && { ...guest, isNodeUp: seen.nodesUp(cluster)?.includes(guest.node ?? '') };
    };
    side.setups.seenBackupJobs = backupJobs;
    const incidents = this.#makeIncidents(side, seen);
    this.incidents = incidents;
    this.offerChecks = side.offerChecks;
    const [firstChat] = chats;
    this.pagers = new Pagers({
      config,
      store,
      notices,
      clock,
      log,
      ...incidents.forPagers,
      marks: seen.marks,
      // A reader in no channel of ours gets the first card that has a public address.
      findLink: (alert) => links({ alert }, { platform: 'slack', channel: '' }),
      root: firstChat && commandPrefixAt(firstChat, config),
    });
    incidents.pagers = this.pagers;
    const leading = () => this.connected && !spread?.stalled.length;
    const checkCount = () => this.#totalPolls();
    this.#heartbeat = config.deadMan && new Heartbeat({ ...config.deadMan, clock, log, leading, checkCount });
    const chatParts = { ...side, incidents, log };
    const isStillOffered = async (offer: StoredOffer) =>
      (await incidents.showsOffer(offer)) || (await this.#messages.stillShowsOffer(offer)) || notices.stillShows(offer);
    const selftests = new Selftests({ ...side, log, wished: parts.wished, onBroken });
    this.selftests = selftests;
    this.receiver = new ChatReceiver({
      ...chatParts,
      notices: { stillShows: isStillOffered },
      selftests,
      memories: seen,
      aliases: parts.aliases,
    });
    this.schedules = new Schedules({ ...chatParts, outbox, automations: parts.automations, onBroken });
  }

  /** What the runner needs from the rest of the bot. */
  #runnerSide(people: People, planning: Planning): RunnerHooks {
    const messages = this.#messages;
    return {
      lastCheck: (request, steps) => this.recheck.check(request, steps),
      changed: async (id, line) => {
        if (line !== undefined) return messages.draw(id, line);
        await messages.changed(id);
        await this.schedules.changed(id);
      },
      stepEnded: (request, step, lines) => messages.stepEnded(request, step, lines),
      whyNodeMayBeOn: (cluster, off, unseen) => planning.whyNodeMayBeOn(cluster, off, unseen),
      nameOf: (id) => people.nameOf(id),
    };
  }

  #leaderSide(runnerHooks: RunnerHooks, notices: Notices): LeaderSide {
    return {
      ...runnerHooks,
      news: (cluster, news) => this.incidents.take(cluster, news),
      hostKey: (cluster, changed) => notices.post(cluster, changedKeyNotice(changed)),
      redraw: (cluster) => this.#messages.redraw(cluster),
    };
  }

  #makeIncidents({ people, registry, setups, offerChecks }: RequestPipeline, seen: MonitoringFacts): Incidents {
    const { config, store, clock, log } = this.#parts;
    return new Incidents({
      config,
      store,
      outbox: this.outbox,
      clock,
      log,
      known: (command) => registry.commands.has(command),
      setups,
      offerChecks,
      adminsOn: (platform) => people.mentionsForRole('admin', platform, []),
      nameOf: (id) => people.nameOf(id),
      ...seen,
    });
  }

  get leading(): boolean {
    return this.#leading;
  }

  /** This process is the leader, and every chat platform is connected. */
  get connected(): boolean {
    return (
      this.#leading &&
      this.#unreachablePlatforms?.size === 0 &&
      this.#parts.chats.every((chat) => !chat.connectionFailure?.())
    );
  }

  /** The lines of `/healthz`: each platform from which nothing arrives, and what waits to be posted. */
  async status(): Promise<readonly string[]> {
    const disconnected = this.#parts.chats.flatMap((chat) => {
      const failure = chat.connectionFailure?.();
      if (!failure) return [];
      return [`${chat.platform} is disconnected: ${failure.why}. Next: ${failure.next}`];
    });
    return [...disconnected, ...(this.#spread?.status() ?? []), ...(await this.outbox.status())];
  }

  /** The address at which the bot takes webhooks, if the config has `hooks:`. */
  get webhooksUrl(): string | undefined {
    return this.#webhooks?.url;
  }

  /** The text of `/metrics`. */
  metrics(): Promise<string> {
    const { store, clock } = this.#parts;
    return metricsText({
      store,
      outbox: this.outbox,
      clock,
      leading: () => this.#leading,
      watch: this.#spread ?? this.poller,
      commands: this.receiver.commands,
      hooks: this.#webhooks?.counts,
    });
  }

  /** Returns undefined if no cluster is monitored here. */
  #totalPolls(): number | undefined {
    const counts = [...(this.#spread ?? this.poller).counts().values()];
    if (counts.length === 0) return undefined;
    return counts.reduce((sum, { looks }) => sum + looks, 0);
  }

  /** Resolves once this process leads and every chat that can be reached is connected. A standby waits here. */
  async start(): Promise<void> {
    const { store, clock, log, chats, factors } = this.#parts;
    await factors.ready();
    await this.#openWebhooks();
    let leads = await this.#tryToLead();
    if (!leads) log.info({}, STANDBY_LINE);
    while (!leads) {
      await clock.wait(STANDBY_RETRY_MS, this.#stopping.signal);
      if (this.#stopping.signal.aborted) return;
      leads = await this.#tryToLead().catch((error: unknown) => {
        // A standby is needed most after the database has failed over, so it waits for it.
        if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
        log.warn({ why: error.failure.why }, 'the standby cannot reach the store; it tries again');
        return false;
      });
    }
    this.#leading = true;
    this.runner.absence = await this.#downtime.absence();
    const gap = await this.#downtime.gapBeforeStart();
    await this.#downtime.writeSignOfLife();
    await store.beginSealing(clock.now());
    await this.#readOnly.load();
    await this.#names.load();
    await this.#spread?.refresh();
    this.#unreachablePlatforms = await connectChats({
      chats,
      receiver: this.receiver,
      clock,
      log,
      signal: this.#stopping.signal,
    });
    await this.#messages.redraw();
    await this.outbox.resume();
    await postMonitoringGap(gap, this.#parts.config, this.outbox);
    await this.incidents.resume();
    await this.requests.expire();
    await this.requests.recount();
    if (this.#spread) await this.#spread.lead();
    else
      await readLeftoverLetters({ ...this.#parts, leader: this.#leader }, (observation) =>
        this.poller.hear(observation),
      );
    await this.runner.wake();
    await this.#downtime.started();
    this.#tickLoop = this.#tickUntilStopped();
    this.pagers.start();
    if (!this.#spread && this.#parts.polls !== 'by hand') this.poller.start();
    this.#heartbeat?.start();
    this.#anchors.start();
    const { signal } = this.#stopping;
    await registerMenus({ ...this.#parts, menu: this.receiver.menu, notices: this.#notices, signal });
  }

  async #tryToLead(): Promise<boolean> {
    const { store, onBroken } = this.#parts;
    if (this.#spread && !(await this.#spread.join())) return false;
    return store.lead((why) => onBroken(new Error(`this process no longer leads: ${why}`)));
  }

  /** A standby takes webhooks too, since a node sends each one only once, to whatever address it was given. */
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

  async #tickUntilStopped(): Promise<void> {
    const { clock, onBroken, store } = this.#parts;
    let cleanedUpAt = Number.NEGATIVE_INFINITY;
    while (!this.#stopping.signal.aborted) {
      try {
        await postMonitoringGap(this.#downtime.gapSinceLastTick(), this.#parts.config, this.outbox);
        await this.#downtime.writeSignOfLife();
        if (await this.#readOnly.tick()) await this.#messages.redraw();
        await this.requests.expire();
        await this.requests.recount();
        await this.#reminders.tick();
        this.#lapses.tick();
        await this.#override.tick();
        await this.runner.wake();
        this.schedules.tick();
        await this.selftests.tick();
        await this.#webhooks?.processStored();
        await this.#spread?.refresh();
        await this.incidents.tick();
        await this.#secondFactor.tick();
        if (clock.now() - cleanedUpAt >= CLEANUP_INTERVAL_MS) {
          cleanedUpAt = clock.now();
          await store.forgetDeliveries(cleanedUpAt - DELIVERIES_KEPT_MS);
          await store.forgetIncidents(cleanedUpAt - INCIDENTS_KEPT_MS);
          await store.forgetRequests(cleanedUpAt - REQUESTS_KEPT_MS);
        }
      } catch (error) {
        onBroken(error);
        return;
      }
      await clock.wait(TICK_MS, this.#stopping.signal);
    }
  }

  /** Takes no new requests. Runs stop between two polls of the cluster, and resume at the next start. */
  async stop(): Promise<void> {
    const { chats, clusters, ssh, pbs = [], kubernetes, store } = this.#parts;
    this.#stopping.abort();
    await this.#webhooks?.stop();
    await this.#heartbeat?.stop();
    await this.pagers.stop();
    await this.#spread?.stop();
    await this.poller.stop();
    await this.schedules.stop();
    await this.selftests.stop();
    await this.runner.stop();
    await this.#tickLoop;
    await this.#lapses.settled();
    await this.incidents.settled();
    await this.offerChecks.settled();
    await this.#anchors.stop();
    this.outbox.stop();
    await this.outbox.settled();
    await Promise.allSettled([...chats.map((chat) => chat.stop()), this.#parts.github.close()]);
    const connections = [...clusters, ...ssh, ...pbs, ...(kubernetes?.values() ?? [])];
    await Promise.allSettled(connections.map((connection) => connection.close()));
    await this.#parts.factors.close();
    if (this.#leading) await this.#downtime.signOff().catch(() => undefined);
    await store.close();
    this.#leading = false;
  }
}
