import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock, type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { notificationBody } from '../../adapters/simulator/notifications/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../adapters/ssh/cluster.ts';
import { openStore, type SqlStore } from '../../adapters/store/index.ts';
import { assembleBot, connectClusters } from '../../src/app.ts';
import type { Bot } from '../../src/bot.ts';
import { openClusterSsh } from '../../src/cli/connect-ssh.ts';
import { type Config, configSchema } from '../../src/config/schema.ts';
import { type Clock, systemClock } from '../../src/core/clock.ts';
import { makeLog } from '../../src/core/log.ts';
import { MINUTE, toMs, toSeconds } from '../../src/core/time-units.ts';
import { PEOPLE, sshOf } from '../support/fakes/bot-world.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { Channel, PLACE } from './channel.ts';
import { clusterOf, type Scenario } from './scenario.ts';
import { Traffic } from './traffic.ts';
import { Truth } from './truth.ts';

const BEGINNING = Date.UTC(2027, 0, 13, 9, 10);
const POLL_INTERVAL = 10;

export const timeOfDay = (at: number): string => new Date(toMs(at)).toISOString().slice(11, 19);

/** The simulated cluster and the whole bot, over HTTPS and SSH. They share one clock, which only the story moves. */
export class OutageWorld {
  readonly scenario: Scenario;
  readonly simulator: Simulator;
  readonly channel: Channel;
  readonly truth: Truth;
  /** Everything that happened and was posted, for whoever has to explain a failure. */
  readonly transcript: string[] = [];
  /** The times in which no bot ran, so that no card could be corrected. */
  readonly botGaps: { readonly from: number; until?: number }[] = [];
  /** This node stays in the cluster. */
  witness: string;
  readonly #clock: ManualClock;
  readonly #config: Config;
  readonly #traffic = new Traffic();
  readonly #folder = mkdtempSync(join(tmpdir(), 'bascule-outage-'));
  readonly #triggers = new Set<{ readonly dueAt: number; run(): unknown }>();
  readonly #errors: unknown[] = [];
  #running: { readonly bot: Bot; readonly store: SqlStore } | undefined;

  static async open(scenario: Scenario): Promise<OutageWorld> {
    const clock = new ManualClock(BEGINNING);
    const simulator = await startSimulator({
      pve: scenario.pve,
      world: clusterOf(scenario),
      clock,
      speed: 1,
      taskMs: toMs(scenario.taskSeconds),
      ssh: { programSha256: nodeProgramSha256() },
    });
    return new OutageWorld(scenario, simulator, clock);
  }

  private constructor(scenario: Scenario, simulator: Simulator, clock: ManualClock) {
    this.scenario = scenario;
    this.simulator = simulator;
    this.witness = scenario.spare;
    this.#clock = clock;
    this.channel = new Channel(this.now, this.tell, () => this.#running?.store);
    this.truth = new Truth(simulator, this.now, (line) => this.tell(`TRUTH ${line}`));
    this.#config = configOf(simulator, this.#folder);
    if (scenario.hasWebhooks)
      simulator.world.onNotice.push((notice) => this.#deliverWebhook(notificationBody('off', notice, this.now())));
  }

  /** Epoch seconds. */
  readonly now = (): number => Math.floor(toSeconds(this.#clock.now()));
  readonly tell = (line: string): void => void this.transcript.push(`${timeOfDay(this.now())} ${line}`);
  readonly #onBroken = (error: unknown): void => void this.#errors.push(error);

  get running() {
    if (!this.#running) throw new Error('the bot does not run');
    return this.#running;
  }

  async startBot(): Promise<void> {
    const config = this.#config;
    const clock = asBotClock(this.#clock);
    const log = makeLog('error', { write: (line) => this.#onBroken(new Error(`the bot logged ${line}`)) });
    const store = await openStore(config.store);
    const ssh = this.#traffic.watchSsh(openClusterSsh(config.clusters['off']!.shell!, systemClock, log));
    const bot = assembleBot({
      config,
      chats: [this.channel],
      store,
      clusters: connectClusters(config, clock, log),
      ssh: [connectNodes('off', ssh, clock)],
      automations: [],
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
  async killBot(): Promise<void> {
    const [store, copy] = [join(this.#folder, 'store'), join(this.#folder, 'copy')];
    cpSync(store, copy, { recursive: true });
    await this.#stopBot();
    rmSync(store, { recursive: true });
    renameSync(copy, store);
    this.botGaps.push({ from: this.now() });
    this.tell('BOT dies');
  }

  after(seconds: number, run: () => unknown): void {
    this.#triggers.add({ dueAt: this.now() + seconds, run });
  }

  async passes(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) await this.#tick();
  }

  /** Lets time pass until something is so, and resolves whether it came about within the limit. */
  async passesUntil(isSo: () => boolean | Promise<boolean>, limit: number): Promise<boolean> {
    const end = this.now() + limit;
    await this.#traffic.ceased();
    while (!(await isSo())) {
      if (this.now() >= end) return false;
      await this.#tick();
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
    await this.simulator.close();
    this.#traffic.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #tick(): Promise<void> {
    this.truth.recordNodes(this.witness);
    await this.#clock.advance(toMs(1));
    this.truth.recordGuests();
    await this.#traffic.ceased();
    for (const trigger of this.#triggers)
      if (trigger.dueAt <= this.now() && this.#triggers.delete(trigger)) await trigger.run();
    this.truth.recordNodes(this.witness);
    if (this.now() % POLL_INTERVAL === this.scenario.pollOffset) {
      await this.#running?.bot.poller.poll('off');
      await this.#traffic.ceased();
    }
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

function configOf(simulator: Simulator, folder: string): Config {
  const { alice, oscar, nina } = PEOPLE;
  return configSchema.parse({
    clusters: {
      off: {
        urls: simulator.urls,
        token: simulator.token('bascule@pve!operate'),
        fingerprints: [simulator.fingerprint],
        zone: 'UTC',
        alerts: [{ slack: PLACE.channel }],
        shell: sshOf(simulator),
      },
    },
    people: { alice, oscar, nina },
    // No story may reach the real GitHub.
    github: { apiUrl: `${simulator.urls[0]}/api/v3` },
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
