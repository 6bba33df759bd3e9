import type { BotParts } from './bot-parts.ts';
import { type WiredBot, wireBot } from './bot-wiring.ts';
import { assertCredentials, connectChats } from './chat/connect.ts';
import type { ChatReceiver } from './chat/receiver.ts';
import { registerMenus } from './chat/register-menu.ts';
import type { Observation } from './core/alerts/news.ts';
import { HOUR, toMs } from './core/basics/time-units.ts';
import type { Platform } from './core/chat/chat.ts';
import { hasElapsed } from './core/clock.ts';
import { Failed, plainFailure } from './core/failure.ts';
import { DELIVERIES_KEPT_MS, INCIDENTS_KEPT_MS, REQUESTS_KEPT_MS } from './core/store/retention.ts';
import type { StoreFault } from './core/store/store.ts';
import { metricsText } from './health/metrics.ts';
import type { SelfMonitor } from './health/self-monitor.ts';
import type { Incidents } from './incidents/incidents.ts';
import { postMonitoringGap } from './incidents/monitoring-gap-notice.ts';
import type { Pagers } from './incidents/pagers.ts';
import type { OfferChecks } from './messages/offer-checks.ts';
import type { Outbox } from './messages/outbox.ts';
import type { Poller } from './monitoring/polling/poller.ts';
import { serveWebhooks, type Webhooks } from './monitoring/webhooks.ts';
import type { LastCheck } from './requests/last-check.ts';
import type { Requests } from './requests/requests.ts';
import type { Runner } from './runs/runner.ts';
import type { Schedules } from './schedules/schedules.ts';
import type { Selftests } from './selftest/selftests.ts';
import { readLeftoverLetters } from './spread/leader.ts';

/** How often deadlines are checked. */
const TICK_MS = toMs(5);
/** How often a standby tries to become the leader. */
const STANDBY_RETRY_MS = toMs(1);
export const STANDBY_LINE = 'another process leads; standing by';
/** How often old records are deleted from the store. */
const CLEANUP_INTERVAL_MS = toMs(HOUR);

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
  readonly pagers: Pagers;
  readonly selfMonitor: SelfMonitor;
  readonly #parts: BotParts;
  readonly #wired: WiredBot;
  #webhooks: Webhooks | undefined;
  /** The platforms that could not be reached yet. It is undefined before the first try. */
  #unreachablePlatforms: ReadonlySet<Platform> | undefined;
  readonly #stopping = new AbortController();
  #tickLoop: Promise<void> = Promise.resolve();
  #leading = false;

  constructor(given: BotParts) {
    const wired = wireBot(given, () => this.connected);
    this.#wired = wired;
    this.#parts = wired.parts;
    this.receiver = wired.receiver;
    this.requests = wired.requests;
    this.recheck = wired.recheck;
    this.runner = wired.runner;
    this.outbox = wired.outbox;
    this.schedules = wired.schedules;
    this.selftests = wired.selftests;
    this.offerChecks = wired.offerChecks;
    this.incidents = wired.incidents;
    this.poller = wired.poller;
    this.pagers = wired.pagers;
    this.selfMonitor = wired.selfMonitor;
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
      const { why, next } = plainFailure(failure);
      return [`${chat.platform} is disconnected: ${why}. Next: ${next}`];
    });
    return [...disconnected, ...(this.#wired.spread?.status() ?? []), ...(await this.outbox.status())];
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
      watch: this.#wired.spread ?? this.poller,
      commands: this.receiver.commands,
      hooks: this.#webhooks?.counts,
    });
  }

  /** Resolves once this process leads and every chat that can be reached is connected. A standby waits here. */
  async start(): Promise<void> {
    const { config, store, clock, log, chats, factors, onBroken } = this.#parts;
    await factors.ready();
    await this.#openWebhooks();
    // A bot that cannot start must leave the store to the release that wrote it.
    if (await store.needsMigration()) await assertCredentials(chats);
    let leads = await this.#tryToLead();
    if (!leads) log.info({}, STANDBY_LINE);
    while (!leads) {
      await clock.wait(STANDBY_RETRY_MS, this.#stopping.signal);
      if (this.#stopping.signal.aborted) return;
      leads = await this.#tryToLead().catch((error: unknown) => {
        // A standby is needed most after the database has failed over, so it waits for it.
        if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
        log.warn({ why: error.why }, 'the standby cannot reach the store; it tries again');
        return false;
      });
    }
    this.#leading = true;
    // The start check overwrites the traces of the last run.
    const isAfterCrash = await this.#wired.downtime.hasCrashed();
    await this.#wired.startCheck.begin();
    await this.#wired.readOnly.load();
    await this.#wired.names.load();
    await this.#wired.removals.load();
    await this.#wired.spread?.refresh();
    this.#unreachablePlatforms = await connectChats({
      chats,
      receiver: this.receiver,
      clock,
      log,
      signal: this.#stopping.signal,
    });
    await this.#wired.startCheck.resume();
    await this.requests.expire();
    await this.requests.recount();
    if (this.#wired.spread) await this.#wired.spread.lead();
    else
      await readLeftoverLetters({ store, clock, log, onBroken, leader: this.#wired.leader }, (observation) =>
        this.poller.hear(observation),
      );
    await this.runner.wake();
    await this.#wired.downtime.started();
    this.#tickLoop = this.#tickUntilStopped();
    this.pagers.start();
    if (!this.#wired.spread && this.#parts.polls !== 'by hand') this.poller.start();
    this.#wired.heartbeat?.start({ isAfterCrash });
    if (this.#parts.monitorsItself) this.selfMonitor.start();
    this.#wired.anchors.start();
    const { signal } = this.#stopping;
    const { notices } = this.#wired;
    await registerMenus({ chats, config, clock, log, onBroken, menu: this.receiver.menu, notices, signal });
  }

  async #tryToLead(): Promise<boolean> {
    const { store, onBroken } = this.#parts;
    if (this.#wired.spread && !(await this.#wired.spread.join())) return false;
    return store.lead((why) => onBroken(new Error(`this process no longer leads: ${why}`)));
  }

  /** A standby takes webhooks too, since a node sends each one only once, to whatever address it was given. */
  async #openWebhooks(): Promise<void> {
    const { config, store, clock, log } = this.#parts;
    if (!config.hooks) return;
    const hear = (observation: Observation) => (this.#wired.spread ?? this.poller).hear(observation);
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
        await postMonitoringGap(this.#wired.downtime.gapSinceLastTick(), this.#parts.config, this.outbox);
        await this.#wired.downtime.writeSignOfLife();
        await this.#wired.startCheck.tick();
        if (await this.#wired.readOnly.tick()) await this.#wired.messages.redraw();
        await this.#wired.removals.apply();
        await this.requests.expire();
        await this.requests.recount();
        await this.#wired.reminders.tick();
        this.#wired.lapses.tick();
        this.#wired.boots.tick();
        this.#wired.laterProtection.tick();
        this.#wired.blockedSchedules.tick();
        await this.#wired.override.tick();
        await this.runner.wake();
        this.schedules.tick();
        await this.selftests.tick();
        await this.#webhooks?.processStored();
        await this.#wired.spread?.refresh();
        await this.incidents.tick();
        await this.#wired.secondFactor.tick();
        if (hasElapsed(CLEANUP_INTERVAL_MS, cleanedUpAt, clock.now()) && !clock.check?.isInDoubt()) {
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

  /** Ends all work without waiting for it, since it may hang or fail on the store. The process must end afterwards. */
  halt(): void {
    const { spread, heartbeat, startCheck } = this.#wired;
    this.#stopping.abort();
    this.#leading = false;
    this.outbox.stop();
    const workers = [this.runner, this.schedules, this.selftests, this.poller, this.pagers, this.selfMonitor];
    void Promise.allSettled([...workers, heartbeat, startCheck].map((worker) => worker?.stop()));
    spread?.halt();
  }

  /** Says without the store that it cannot be written. */
  postLastMessage(fault: StoreFault): Promise<void> {
    return this.#wired.postLastMessage(fault);
  }

  /** Takes no new requests. Runs stop between two polls of the cluster, and resume at the next start. */
  async stop(): Promise<void> {
    const { chats, clusters, ssh, pbs = [], kubernetes, store } = this.#parts;
    this.#stopping.abort();
    await this.#wired.startCheck.stop();
    await this.#webhooks?.stop();
    await this.#wired.heartbeat?.stop();
    await this.selfMonitor.stop();
    await this.pagers.stop();
    await this.#wired.spread?.stop();
    await this.poller.stop();
    await this.schedules.stop();
    await this.selftests.stop();
    await this.runner.stop();
    await this.#tickLoop;
    await this.#wired.lapses.settled();
    await this.#wired.boots.settled();
    await this.#wired.laterProtection.settled();
    await this.#wired.blockedSchedules.settled();
    await this.incidents.settled();
    await this.offerChecks.settled();
    await this.#wired.anchors.stop();
    this.outbox.stop();
    await this.outbox.settled();
    await Promise.allSettled([...chats.map((chat) => chat.stop()), this.#parts.github.close()]);
    const connections = [...clusters, ...ssh, ...pbs, ...(kubernetes?.values() ?? [])];
    await Promise.allSettled(connections.map((connection) => connection.close()));
    await this.#parts.factors.close();
    if (this.#leading) await this.#wired.downtime.signOff().catch(() => undefined);
    await store.close();
    this.#leading = false;
  }
}
