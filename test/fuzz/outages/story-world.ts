import { cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ManualClock, Simulator } from '../../../adapters/simulator/index.ts';
import { notificationBody } from '../../../adapters/simulator/notifications/index.ts';
import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { unfinishedReceives } from '../../../handlers/schedules/unfinished-receives.ts';
import { assembleBot, connectBackupServers, connectClusters } from '../../../src/app.ts';
import type { Bot } from '../../../src/bot.ts';
import { openClusterSsh } from '../../../src/cli/connect-ssh.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import { MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { type Clock, systemClock } from '../../../src/core/clock.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { KeyedQueue } from '../../../src/core/waiting/keyed-queue.ts';
import { nodePrograms, withCopyHosts } from '../../integration/month/nodes.ts';
import { PEOPLE, sshWithCopyHosts } from '../../support/fakes/bot-world.ts';
import { connectorFor } from '../../support/fakes/direct-reads.ts';
import { UNLIMITED } from '../../support/fakes/no-rate-limits.ts';
import { Channel, PLACE } from './channel.ts';
import type { GroundTruth } from './ground-truth.ts';
import { PendingCalls } from './pending-calls.ts';

export const BEGINNING = Date.UTC(2027, 0, 13, 9, 10);

interface BotSetup {
  readonly hasWebhooks: boolean;
  /** The bot has only the token that reads, and no account on the nodes. */
  readonly onlyWatches?: boolean;
  /** The config's section of that name. */
  readonly pbs?: object;
  /** Somebody is on call: alerts mention the channel, and critical ones go to this address. */
  readonly pagerUrl?: string;
  /** The bot's other clusters, by name. */
  readonly otherClusters?: Readonly<Record<string, Simulator>>;
  /** The nodes of this one are the copy hosts of `off`. It takes `skipsSsh`. */
  readonly copyHost?: Simulator | undefined;
  /** The programs on the nodes are asked without SSH between, which is much cheaper. */
  readonly skipsSsh?: boolean;
}

export const timeOfDay = (at: number): string => new Date(toMs(at)).toISOString().slice(11, 19);

/** The simulated cluster and the whole bot, over HTTPS and SSH. They share one clock, which only the story moves. */
export abstract class StoryWorld {
  readonly simulator: Simulator;
  /** All clusters by name. `simulator` is `off`. */
  readonly clusters: ReadonlyMap<string, Simulator>;
  readonly channel: Channel;
  /** Everything that happened and was posted, for whoever has to explain a failure. */
  readonly transcript: string[] = [];
  /** The times in which no bot ran, so that no card could be corrected. */
  readonly botGaps: { readonly from: number; until?: number }[] = [];
  /** What people have changed, and when. */
  abstract readonly interventions: GroundTruth['interventions'];
  protected readonly clock: ManualClock;
  /** A story may replace it before the bot starts. */
  config: Config;
  readonly #skipsSsh: boolean;
  readonly #copyHost: Simulator | undefined;
  readonly #pendingCalls = new PendingCalls();
  readonly #folder = mkdtempSync(join(tmpdir(), 'bascule-outage-'));
  readonly #triggers = new Set<{ readonly dueAt: number; run(): unknown }>();
  readonly #errors: unknown[] = [];
  #running: { readonly bot: Bot; readonly store: SqlStore } | undefined;
  /** The bot has lost its power in the middle of a run, and its process has yet to be cleared away. */
  #crash: PromiseWithResolvers<never> | undefined;

  protected constructor(simulator: Simulator, clock: ManualClock, setup: BotSetup) {
    this.simulator = simulator;
    this.clusters = new Map(Object.entries({ off: simulator, ...setup.otherClusters }));
    this.#skipsSsh = setup.skipsSsh ?? false;
    this.#copyHost = setup.copyHost;
    this.clock = clock;
    this.channel = new Channel(this.now, this.tell, () => this.#running?.store);
    this.config = configOf(this.clusters, this.#folder, setup);
    if (setup.hasWebhooks)
      simulator.world.onNotice.push((notice) => this.#deliverWebhook(notificationBody('off', notice, this.now())));
  }

  /** Lets one second pass. */
  protected abstract tick(): Promise<void>;

  /** Is called before the bot writes down the state of a step. */
  protected beforeStepWrite(_step: StoredStep): void | Promise<void> {}

  /** Epoch seconds. */
  readonly now = (): number => Math.floor(toSeconds(this.clock.now()));
  readonly tell = (line: string): void => void this.transcript.push(`${timeOfDay(this.now())} ${line}`);
  readonly #onBroken = (error: unknown): void => void (this.#crash ?? this.#errors.push(error));

  get hasBot(): boolean {
    return this.#running !== undefined && !this.#crash;
  }

  get running() {
    if (!this.#running) throw new Error('the bot does not run');
    return this.#running;
  }

  async startBot(): Promise<void> {
    const { config } = this;
    const clock = asBotClock(this.clock);
    const log = makeLog('error', { write: (line) => this.#onBroken(new Error(`the bot logged ${line}`)) });
    const store = await openStore(config.store);
    const writeStep = store.writeStep.bind(store);
    // Steps run beside each other. A crash must not copy the store between the check and the write of another one.
    const writes = new KeyedQueue();
    store.writeStep = (step, audit) =>
      writes.run('step', async () => {
        await this.beforeStepWrite(step);
        await this.#crash?.promise;
        return writeStep(step, audit);
      });
    const ssh = [...this.clusters].flatMap(([name, simulator]) => {
      const { shell } = config.clusters[name]!;
      if (!shell) return [];
      const transport = this.#skipsSsh
        ? withCopyHosts(nodePrograms(simulator), name === 'off' ? this.#copyHost : undefined)
        : openClusterSsh(shell, systemClock, log);
      return connectNodes(name, this.#pendingCalls.watchSsh(transport), clock);
    });
    const bot = assembleBot({
      config,
      chats: [this.channel],
      store,
      clusters: connectClusters(
        config,
        clock,
        log,
        connectorFor([...this.clusters.values()], (read) => this.#pendingCalls.watch(read)),
      ),
      ssh,
      pbs: connectBackupServers(config, clock),
      schedules: [unfinishedReceives],
      clock,
      polls: 'by hand',
      log,
      onBroken: this.#onBroken,
    });
    this.#running = { bot, store };
    for (const gap of this.botGaps) gap.until ??= this.now();
    this.tell('BOT starts');
    await bot.start();
  }

  /** The store is put back as it was, since a bot that loses power saves nothing. */
  killBot(): Promise<void> {
    return this.#cutPower()();
  }

  /** Copies the store, as a backup of the bot's guest does. The result puts that copy back, while no bot runs. */
  backUpStore(): () => void {
    const [store, backup] = [join(this.#folder, 'store'), join(this.#folder, 'backup')];
    if (existsSync(store)) cpSync(store, backup, { recursive: true });
    return () => {
      rmSync(store, { recursive: true });
      if (existsSync(backup)) renameSync(backup, store);
    };
  }

  /** The bot dies at this very moment, so that no step gets any further, and is started again after so many seconds. */
  protected crashBot(downFor: number): void {
    const clearAway = this.#cutPower();
    this.after(0, clearAway);
    this.after(downFor, () => this.startBot());
  }

  #cutPower(): () => Promise<void> {
    const [store, copy] = [join(this.#folder, 'store'), join(this.#folder, 'copy')];
    cpSync(store, copy, { recursive: true });
    const crash = Promise.withResolvers<never>();
    this.#crash = crash;
    this.botGaps.push({ from: this.now() });
    this.tell('BOT dies');
    return async () => {
      const stopped = this.#stopBot();
      crash.reject(new Error('the bot has no power'));
      await Promise.all([stopped, crash.promise.catch(() => {})]);
      rmSync(store, { recursive: true });
      renameSync(copy, store);
      this.#crash = undefined;
    };
  }

  after(seconds: number, run: () => unknown): void {
    this.#triggers.add({ dueAt: this.now() + seconds, run });
  }

  async passes(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) await this.tick();
  }

  /** Lets time pass until something is so, and resolves whether it came about within the limit. */
  async passesUntil(isSo: () => boolean | Promise<boolean>, limit: number): Promise<boolean> {
    const end = this.now() + limit;
    await this.#pendingCalls.ceased();
    while (!(await isSo())) {
      if (this.now() >= end) return false;
      await this.tick();
    }
    return true;
  }

  /** Awaits work of the bot that may itself wait for the clock. */
  async finishes(work: Promise<unknown>): Promise<void> {
    let isOver = false;
    void work.catch(this.#onBroken).then(() => (isOver = true));
    if (!(await this.passesUntil(() => isOver, 5 * MINUTE))) throw new Error('the bot did not answer');
  }

  async close(): Promise<void> {
    await this.#stopBot();
    for (const simulator of this.clusters.values()) await simulator.close();
    this.#pendingCalls.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  protected async runTriggers(): Promise<void> {
    await this.#pendingCalls.ceased();
    for (const trigger of this.#triggers)
      if (trigger.dueAt <= this.now() && this.#triggers.delete(trigger)) await trigger.run();
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  protected async poll(): Promise<void> {
    for (const name of this.clusters.keys()) await this.#running?.bot.poller.poll(name);
    await this.#pendingCalls.ceased();
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  async #stopBot(): Promise<void> {
    const bot = this.#running?.bot;
    this.#running = undefined;
    await bot?.stop();
  }

  #deliverWebhook(data: string): void {
    const observation = {
      cluster: 'off',
      at: this.now(),
      via: 'webhook',
      endpoint: '/hooks/pve/off',
      status: 200,
      data,
    };
    this.after(0, () => this.#running?.bot.poller.hear(observation));
  }
}

function configOf(
  clusters: StoryWorld['clusters'],
  folder: string,
  { copyHost, onlyWatches, pbs, pagerUrl }: BotSetup,
): Config {
  const { alice, oscar, nina } = PEOPLE;
  const settingsOf = (simulator: Simulator) => ({
    urls: simulator.urls,
    token: simulator.token(onlyWatches ? 'bascule@pve!watch' : 'bascule@pve!operate'),
    fingerprints: [simulator.fingerprint],
    zone: 'UTC',
    alerts: [{ slack: PLACE.channel, mentions: pagerUrl ? ['here'] : [] }],
    shell: onlyWatches
      ? undefined
      : sshWithCopyHosts(simulator, simulator === clusters.get('off') ? copyHost : undefined),
  });
  return configSchema.parse({
    clusters: Object.fromEntries([...clusters].map(([name, simulator]) => [name, settingsOf(simulator)])),
    pbs,
    pagers: pagerUrl ? { phone: { url: pagerUrl } } : {},
    people: { alice, oscar, nina },
    // No story may reach the real GitHub.
    github: { apiUrl: `${clusters.get('off')!.urls[0]}/api/v3` },
    store: { file: join(folder, 'store', 'bascule.sqlite') },
    keys: join(folder, 'keys'),
    limits: UNLIMITED,
  });
}

const asBotClock = (clock: ManualClock): Clock => ({
  now: () => clock.now(),
  wait: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve();
      const end = () => {
        cancel();
        signal?.removeEventListener('abort', end);
        resolve();
      };
      const cancel = clock.after(ms, end);
      signal?.addEventListener('abort', end);
    }),
});
