import { randomUUID } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DateTime } from 'luxon';
import { connectPbs } from '../../../adapters/proxmox/pbs.ts';
import type { SimulatedBackupServer } from '../../../adapters/simulator/backup-server/index.ts';
import type { LrmMode } from '../../../adapters/simulator/cluster/state.ts';
import { ManualClock, type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import type { PveNotification } from '../../../adapters/simulator/notifications/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { openStore } from '../../../adapters/store/index.ts';
import type { Bot } from '../../../src/bot.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import { startBackupServer } from '../../support/fakes/backup-server.ts';
import { sshOf } from '../../support/fakes/bot-world.ts';
import { connectorFor } from '../../support/fakes/direct-reads.ts';
import { assembleTestBot } from '../../support/fakes/test-bot.ts';
import { Channels } from './channel.ts';
import { BotClock } from './clock.ts';
import { companyCluster } from './cluster.ts';
import { nodePrograms } from './nodes.ts';

const ZONE = 'Europe/Paris';
export const OPS = 'C000OPS';
export const ONCALL = 'C0ONCALL';
const TOKEN = 'bascule@pve!operate';
const TEMPLATE = join(import.meta.dirname, '../../../adapters/simulator/demo-site.conf');
const SECRET = 'correct-horse-battery';

/** The bot writes down each look; on a disk that would take most of the time. */
const MEMORY = '/dev/shm';

const SECOND = 1000;
/** Between two looks: as the bot always looks, while only tasks run, and while nothing happens. */
const CLOSE = 10 * SECOND;
const WORKING = 60 * SECOND;
const CALM = 1800 * SECOND;
/** How long something is looked at as closely as in life. */
const AFTERWARDS = 300 * SECOND;

/** The whole bot beside a simulated cluster and a backup server, whose clocks run as fast as the bot can look. */
export class Month {
  readonly simulator: Simulator;
  readonly backupServer: SimulatedBackupServer;
  readonly channels: Channels;
  readonly logged: string[] = [];
  readonly #hand: ManualClock;
  readonly #clock: BotClock;
  readonly #config: Config;
  readonly #folder = mkdtempSync(join(existsSync(MEMORY) ? MEMORY : tmpdir(), 'bascule-test-month-'));
  #bot: Bot | undefined;
  #busyUntil = 0;
  #minute = 0;
  #notices: Promise<number>[] = [];
  /** What happens by itself, every minute. */
  readonly everyMinute: ((at: DateTime) => void)[] = [];

  private constructor(simulator: Simulator, hand: ManualClock, backupServer: SimulatedBackupServer) {
    this.simulator = simulator;
    this.backupServer = backupServer;
    this.#hand = hand;
    this.#clock = new BotClock(() => hand.now());
    this.channels = new Channels(() => hand.now());
    const { url, token, fingerprint } = backupServer;
    this.#config = configSchema.parse({
      clusters: {
        off: {
          urls: simulator.urls,
          token: simulator.token(TOKEN),
          fingerprints: [simulator.fingerprint],
          zone: ZONE,
          shell: sshOf(simulator),
          house: { proxy: { vmid: 101, template: TEMPLATE } },
          watch: { hookSecret: SECRET },
          alerts: [{ slack: OPS }, { slack: ONCALL, severity: 'critical', mentions: ['here'], digest: false }],
        },
      },
      pbs: { vault: { cluster: 'off', url, token, fingerprints: [fingerprint] } },
      hooks: { host: '127.0.0.1', port: 0 },
      github: { apiUrl: `${simulator.urls[0]}/api/v3` },
      people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
      store: { file: join(this.#folder, 'bascule.sqlite') },
      keys: join(this.#folder, 'keys'),
    });
    simulator.world.onNotice.push((notice) => this.mails(notice));
  }

  static async begins(at: string): Promise<Month> {
    const hand = new ManualClock(DateTime.fromISO(at, { zone: ZONE }).toMillis());
    const simulator = await startSimulator({
      world: companyCluster,
      clock: hand,
      speed: 1,
      taskMs: 40_000,
      ssh: { programSha256: nodeProgramSha256() },
    });
    simulator.backups.addRunOfEachJob();
    const backupServer = await startBackupServer({ clock: hand, datastores: ['vault'] });
    const month = new Month(simulator, hand, backupServer);
    for (const node of simulator.world.nodes.values()) node.certificateEnds = hand.now() / 1000 + 400 * 86_400;
    return month;
  }

  get now(): DateTime {
    return DateTime.fromMillis(this.#hand.now(), { zone: ZONE });
  }

  /** A node sends it to the bot, once: nobody is there while the bot is off. */
  mails(
    notice: Omit<PveNotification, 'type' | 'severity'> & { readonly type: string; readonly severity: string },
  ): void {
    const url = this.#bot?.webhooksUrl;
    if (url) this.#notices.push(this.simulator.notify(`${url}/hooks/pve/off`, SECRET, notice as PveNotification));
  }

  /** Something happens, or goes on for so many minutes: the bot looks every ten seconds, as it always does in life. */
  happens(minutes = 0): void {
    this.#busyUntil = Math.max(this.#busyUntil, this.#hand.now() + minutes * 60 * SECOND + AFTERWARDS);
  }

  async botStarts(): Promise<void> {
    const [clock, config] = [this.#clock, this.#config];
    clock.begins();
    const { urls, fingerprints = [] } = config.clusters['off']!;
    // As whoever starts it has written it down.
    const token = this.simulator.token(TOKEN);
    const pbs = Object.entries(config.pbs).map(([name, one]) =>
      connectPbs({ name, url: one.url, token: one.token, tls: { fingerprints: one.fingerprints ?? [] }, clock }),
    );
    this.#bot = assembleTestBot(this.logged, {
      config,
      chats: [this.channels],
      store: await openStore(config.store as { file: string }),
      clusters: [connectorFor([this.simulator])({ name: 'off', urls, token, tls: { fingerprints }, clock })],
      ssh: [connectNodes('off', nodePrograms(this.simulator), clock)],
      pbs,
      clock,
      schedules: [],
    });
    await this.#bot.start();
    this.happens();
  }

  async botStops(): Promise<void> {
    await this.#bot?.stop();
    this.#bot = undefined;
  }

  /** Time goes on to that moment, `2026-10-05 14:00` there. */
  async until(text: string): Promise<void> {
    const end = DateTime.fromSQL(text, { zone: ZONE }).toMillis();
    if (!(end >= this.#hand.now())) throw new Error(`${text} is not after ${this.now.toISO()}`);
    while (this.#hand.now() < end) {
      const pace = this.#hand.now() < this.#busyUntil ? CLOSE : this.#works() ? WORKING : CALM;
      await this.#passes(Math.min(pace, end - this.#hand.now()));
    }
  }

  async passes(minutes: number): Promise<void> {
    await this.until(this.now.plus({ minutes }).toFormat('yyyy-MM-dd HH:mm:ss'));
  }

  #works(): boolean {
    const { nodes, tasks } = this.simulator;
    return nodes.some((node) => tasks.of(node).some(({ status }) => status === 'running'));
  }

  /** Shorter when work begins meanwhile. */
  async #passes(ms: number): Promise<void> {
    const worked = this.#works();
    const end = this.#hand.now() + ms;
    while (this.#hand.now() < end) {
      await this.#hand.advance(Math.min(end, nextMinute(this.#hand.now())) - this.#hand.now());
      if (Math.floor(this.#hand.now() / 60_000) === this.#minute) continue;
      this.#minute = Math.floor(this.#hand.now() / 60_000);
      this.simulator.backupJobs.round();
      for (const does of this.everyMinute) does(this.now);
      if (!worked && this.#works()) break;
    }
    await this.#botLooks();
  }

  async #botLooks(): Promise<void> {
    const bot = this.#bot;
    if (!bot) return;
    await Promise.all(this.#notices);
    this.#notices = [];
    await bot.poller.poll('off');
    await this.#clock.ticks();
    if (!this.channels.down) await bot.outbox.settled();
  }

  /** Somebody chose Reboot or Shutdown; it is away for so many minutes. */
  async reboots(node: string, minutes: number, mode: LrmMode = 'restart'): Promise<void> {
    this.happens(minutes + 5);
    let isOff = false;
    const off = this.simulator.shutDown(node, mode).then(() => (isOff = true));
    while (!isOff) await this.#passes(CLOSE);
    await off;
    await this.passes(minutes);
    await this.simulator.plug(node);
  }

  /** Somebody takes up whatever is open. */
  async acknowledges(person: string): Promise<void> {
    const { incidents } = this.#bot!;
    for (const { id } of await incidents.list({ states: ['open'] })) await incidents.acknowledge(id, person);
  }

  /** The old token is refused from now on, and the bot is started with the new one a minute later. */
  async renewsToken(): Promise<void> {
    this.happens();
    this.simulator.world.state.tokens.get(TOKEN)!.secret = randomUUID();
    await this.passes(1);
    await this.botStops();
    await this.botStarts();
  }

  async ends(): Promise<void> {
    await this.botStops();
    await this.simulator.close();
    await this.backupServer.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

const nextMinute = (at: number): number => (Math.floor(at / 60_000) + 1) * 60_000;
