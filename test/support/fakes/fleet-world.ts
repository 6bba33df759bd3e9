import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PBS_TOKEN_LINES } from '../../../adapters/proxmox/pbs.ts';
import { type Fleet, type FleetOptions, startFleet } from '../../../adapters/simulator/fleet/index.ts';
import { guestStorageOf } from '../../../adapters/simulator/fleet/worlds.ts';
import { ManualClock } from '../../../adapters/simulator/index.ts';
import { createSlack } from '../../../adapters/slack/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { connectBackupServers } from '../../../src/app.ts';
import type { Bot } from '../../../src/bot.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import { DAY, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { type Clock, systemClock } from '../../../src/core/clock.ts';
import type { Schedule } from '../../../src/core/commands/schedule.ts';
import { makeLog } from '../../../src/core/log.ts';
import { nodePrograms, withCopyHosts } from '../../integration/month/nodes.ts';
import { listen } from '../platforms/loopback.ts';
import { type SlackMessage, startSlack } from '../platforms/slack.ts';
import { OPS, PEOPLE, sshWithCopyHosts } from './bot-world.ts';
import { UNLIMITED } from './no-rate-limits.ts';
import { somebody } from './somebody.ts';
import { assembleTestBot } from './test-bot.ts';

/**
 * The whole bot on the simulator's site of many clusters, in a time that passes only when the test says so. All alerts
 * go to #ops and mention the group on call, there is one pager, and Alice is the admin. Every time of day is UTC.
 */

const ON_CALL = 'S000ONCALL';

export type FleetWorldOptions = Partial<Omit<FleetOptions, 'clock'>> & SiteWorldOptions;

export interface SiteWorldOptions {
  /** When the bot is started for the first time, such as `2027-01-12T09:00`. */
  readonly at: string;
  /** Merged into the settings of that cluster. */
  readonly cluster?: (name: string) => Record<string, unknown>;
  /** By cluster, the one whose nodes it names under `shell.copyHosts`. */
  readonly copyHosts?: Readonly<Record<string, string>>;
  /** Merged into the config, top level. */
  readonly config?: Record<string, unknown>;
  /** These schedules instead of the bot's own. */
  readonly automations?: readonly Schedule[];
}

/** A message as it stands now. */
export interface SeenMessage {
  readonly title: string;
  readonly text: string;
  /** Whether it mentioned the group on call when it was posted. An edit notifies nobody. */
  readonly calls: boolean;
  readonly replies: readonly SeenMessage[];
  readonly raw: SlackMessage;
}

/** What has reached people during some time. */
export interface Heard {
  /** The new messages of the channel itself. */
  readonly messages: readonly SeenMessage[];
  /** The new replies, in new threads and old ones. */
  readonly replies: readonly SeenMessage[];
  readonly pages: readonly Page[];
}

interface Page {
  readonly state: string;
  readonly title: string;
}

export type FleetWorld = Awaited<ReturnType<typeof openFleetWorld>>;

export function openFleetWorld(options: FleetWorldOptions) {
  const start = (clock: ManualClock) =>
    startFleet({
      pbsTokenLines: PBS_TOKEN_LINES,
      speed: 1,
      taskMs: 20_000,
      nights: 3,
      snapshots: 3,
      ssh: { programSha256: nodeProgramSha256() },
      ...options,
      clock,
    });
  return openWorldOnFleet(start, options);
}

/** The same for any clusters. */
export async function openWorldOnFleet(start: (clock: ManualClock) => Promise<Fleet>, options: SiteWorldOptions) {
  // The clusters begin earlier, so that every guest has been replicated.
  const headStartMs = toMs(16 * MINUTE);
  const hand = new ManualClock(Date.parse(`${options.at}:07Z`) - headStartMs);
  const fleet = await start(hand);
  const clock = new SteppedClock(() => hand.now());
  const slack = await startSlack();
  slack.clock.freeze();
  slack.group(ON_CALL, [PEOPLE.alice.slack]);
  let isOnline = true;
  const takeFault = slack.world.faults.take;
  slack.world.faults.take = (operation) => (isOnline ? takeFault(operation) : { kind: 'reset', stored: false });
  const pages: Page[] = [];
  const pager = await listen(({ body }) => {
    if (!isOnline) return { reset: true };
    pages.push(JSON.parse(String(body)) as Page);
    return { status: 200, json: {} };
  });
  const folder = mkdtempSync(join(tmpdir(), 'bascule-fleet-'));
  const config = configOf(fleet, folder, pager.port, options);
  const logged: string[] = [];
  let bot: Bot | undefined;
  let store: SqlStore | undefined;

  /** `prepare` gets the bot before it resumes any run. */
  async function startBot(prepare?: (parts: { bot: Bot; store: SqlStore }) => void): Promise<void> {
    const log = makeLog('error', { write: (line) => logged.push(line) });
    const { botToken, appToken, apiUrl } = slack;
    const { now } = clock;
    store = await openStore(config.store);
    bot = assembleTestBot(logged, {
      config,
      chats: [createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => undefined, now, editEveryMs: 1 })],
      store,
      simulators: [...fleet.simulators.values()],
      pbs: connectBackupServers(config, clock),
      ssh: fleet.names.map((name) =>
        connectNodes(
          name,
          withCopyHosts(
            nodePrograms(fleet.cluster(name), () => fleet.isCutOff(name)),
            copyHostOf(name, fleet, options),
          ),
          clock,
        ),
      ),
      schedules: options.automations,
      clock,
      wires: systemClock,
      log,
    });
    prepare?.({ bot, store });
    await bot.start();
    await botLooks(bot);
  }

  async function stopBot(): Promise<void> {
    await bot?.stop();
    bot = undefined;
  }

  async function clustersLive(ms: number): Promise<void> {
    for (const end = hand.now() + ms; hand.now() < end; ) {
      await hand.advance(Math.min(toMs(MINUTE), end - hand.now()));
      await fleet.round();
    }
    slack.clock.advance(ms);
  }

  async function botLooks({ poller, schedules, incidents, pagers, outbox }: Bot): Promise<void> {
    await Promise.all(fleet.names.map((name) => poller.poll(name)));
    clock.wakeDue();
    await schedules.settled();
    schedules.tick();
    await schedules.settled();
    await incidents.tick();
    await pagers.pass();
    // A message that has failed waits for the clock, and so it would never settle.
    await Promise.race([outbox.settled(), systemClock.wait(isOnline ? 5000 : 50)]);
    await nextTurn();
  }

  /** Lets so many minutes pass. The bot looks once in each `step` of minutes; in life it looks every ten seconds. */
  async function passes(minutes: number, step = 1): Promise<void> {
    for (let left = minutes; left > 0; left -= step) {
      await clustersLive(Math.round(toMs(Math.min(step, left) * MINUTE)));
      if (bot) await botLooks(bot);
    }
  }

  function describe(raw: SlackMessage): SeenMessage {
    const text = slack.visibleText(raw);
    const replies = slack.messages(raw.channel, { threadTs: raw.ts }).filter(({ ts }) => ts !== raw.ts);
    const title = text.split('\n').find((line) => !/^@|^<!/.test(line)) ?? '';
    return {
      title,
      text,
      calls: JSON.stringify(raw.edits[0] ?? raw).includes(ON_CALL),
      replies: replies.map(describe),
      raw,
    };
  }

  await clustersLive(headStartMs);
  return {
    fleet,
    slack,
    config,
    /** The errors in the bot's log, and whatever would have ended it. */
    logged,
    alice: somebody(slack, PEOPLE.alice.slack, 'alice', logged),
    now: clock.now,
    get bot(): Bot {
      if (!bot) throw new Error('the bot does not run');
      return bot;
    },
    get store(): SqlStore {
      if (!store) throw new Error('the bot has never run');
      return store;
    },
    startBot,
    stopBot,
    passes,
    /** Lets so many milliseconds pass without a look of the bot. */
    clustersLive,
    /** Lets time pass until it is next `07:30`. */
    until(time: string, step?: number): Promise<void> {
      const ms = (Date.parse(`1970-01-01T${time}:07Z`) - (hand.now() % toMs(DAY)) + toMs(DAY)) % toMs(DAY);
      return passes(ms / toMs(MINUTE), step);
    },
    /** The bot's own line goes down, or is back. Without it the bot reaches no cluster, no chat and no pager. */
    async switchUplink(on: boolean): Promise<void> {
      isOnline = on;
      await Promise.all([fleet.switchLines(on), fleet.backupServer.switchLine(on)]);
    },
    /** Returns what reaches the channel and the pager while the story goes on. */
    async hears(story: () => Promise<void>, channel = OPS): Promise<Heard> {
      const [messagesBefore, pagesBefore] = [slack.messages(channel).length, pages.length];
      await story();
      const added = slack.messages(channel).slice(messagesBefore);
      return {
        messages: added.filter(({ threadTs }) => !threadTs).map(describe),
        replies: added.filter(({ threadTs }) => threadTs).map(describe),
        pages: pages.slice(pagesBefore),
      };
    },
    async close(): Promise<void> {
      await stopBot();
      await Promise.all([slack.stop(), pager.close(), fleet.close()]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

const copyHostOf = (name: string, fleet: Fleet, { copyHosts }: SiteWorldOptions) =>
  fleet.simulators.get(copyHosts?.[name] ?? '');

function configOf(fleet: Fleet, folder: string, pagerPort: number, options: SiteWorldOptions): Config {
  const { url, token, fingerprint } = fleet.backupServer;
  const clusters = [...fleet.simulators].map(([name, simulator]) => [
    name,
    {
      urls: simulator.urls,
      token: simulator.token('bascule@pve!operate'),
      fingerprints: [simulator.fingerprint],
      zone: 'UTC',
      shell: sshWithCopyHosts(simulator, copyHostOf(name, fleet, options)),
      alerts: [{ slack: OPS, mentions: [ON_CALL] }],
      house: { ct: { storage: guestStorageOf(name), address: 'dhcp' } },
      ...options.cluster?.(name),
    },
  ]);
  return configSchema.parse({
    clusters: Object.fromEntries(clusters),
    pbs: { central: { cluster: fleet.names[0], url, token, fingerprints: [fingerprint] } },
    people: { alice: { slack: PEOPLE.alice.slack, roles: ['admin'] } },
    pagers: { phone: { service: 'webhook', url: `http://127.0.0.1:${pagerPort}/` } },
    // Nobody has a GitHub login, and the real GitHub is never asked.
    github: { apiUrl: `${url}/api/v3` },
    store: { file: join(folder, 'bascule.sqlite') },
    keys: join(folder, 'keys'),
    limits: UNLIMITED,
    ...options.config,
  });
}

/** The bot's clock shows the time of the clusters. Whoever waits is woken at the bot's next look after that time. */
class SteppedClock implements Clock {
  readonly now: () => number;
  readonly #waits = new Map<() => void, number>();

  constructor(now: () => number) {
    this.now = now;
  }

  wait(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal?.aborted || ms <= 0) return resolve();
      const end = () => {
        this.#waits.delete(end);
        signal?.removeEventListener('abort', end);
        resolve();
      };
      this.#waits.set(end, this.now() + ms);
      signal?.addEventListener('abort', end);
    });
  }

  wakeDue(): void {
    for (const [end, dueAt] of this.#waits) if (dueAt <= this.now()) end();
  }
}
