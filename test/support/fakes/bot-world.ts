import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createDiscord } from '../../../adapters/discord/index.ts';
import type { ProxmoxOptions } from '../../../adapters/proxmox/index.ts';
import type { BackupServerOptions, SimulatedBackupServer } from '../../../adapters/simulator/backup-server/index.ts';
import type { SimulatorClock } from '../../../adapters/simulator/cluster/types.ts';
import { type Simulator, type SimulatorOptions, startSimulator } from '../../../adapters/simulator/index.ts';
import { createSlack } from '../../../adapters/slack/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { connectBackupServers, loadCommands } from '../../../src/app.ts';
import type { Bot } from '../../../src/bot.ts';
import { connectSsh } from '../../../src/cli/connect-ssh.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import type { Clock } from '../../../src/core/clock.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { Schedule } from '../../../src/core/commands/schedule.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { AuditSealer } from '../../../src/core/store/audit-chain.ts';
import type { NewAuditEntry } from '../../../src/core/store/store.ts';
import { outcomeCardKey } from '../../../src/messages/keys.ts';
import { hasWaitedForOthers } from '../../../src/requests/end-notices.ts';
import { collectRefusals, misfitAdviceInAudit } from '../oracles/option-advice.ts';
import { unreadableLines } from '../oracles/suggested-lines.ts';
import type { FakeDiscord } from '../platforms/discord.ts';
import { type GithubPlatform, githubPlatform } from '../platforms/github.ts';
import { ed25519 } from '../platforms/github-keys.ts';
import { type FakeSlack, type SlackMessage, startSlack } from '../platforms/slack.ts';
import { startBackupServer } from './backup-server.ts';
import { waitToSee } from './card-waits.ts';
import { connectorFor } from './direct-reads.ts';
import { UNLIMITED } from './no-rate-limits.ts';
import { longPause, pause } from './pauses.ts';
import { tinyPng } from './sample-cards.ts';
import { labels, OPS, type Somebody, somebody } from './somebody.ts';
import { type GiveUp, Standstill } from './standstill.ts';
import { assembleTestBot } from './test-bot.ts';

/**
 * A small named world: a simulated cluster `off` of four nodes, a Slack workspace, and the whole bot between
 * them, over HTTPS (see direct-reads.ts for healthy reads) and Slack's own wire. Alice is admin, Oscar and Nina are
 * operators, Vera may look, and Mallory is nobody.
 *
 * With `ssh: true` the bot also reaches the nodes over SSH (the simulator's sshd and its stand-in of bascule-node, with
 * real files in the containers), GitHub is a stand-in on loopback (`world.github`), grants lead through a jump account on
 * ovh1, and the bot speaks of its own accord in #ops. Everybody has a GitHub login `<name>-hub` with one key,
 * `ed25519('<name>')` of platforms/github-keys.ts; the config links only those of Alice and Oscar. Schedules run when time
 * passes (`world.clock.passes`), or at once with `world.runs('key-drift')`; neither needs a real hour.
 */
export const PEOPLE = {
  alice: { slack: 'U000ALICE', roles: ['admin'] },
  oscar: { slack: 'U000OSCAR', roles: ['operator'] },
  nina: { slack: 'U0000NINA', roles: ['operator'] },
  vera: { slack: 'U0000VERA', roles: ['viewer'] },
  mallory: { slack: 'U0MALLORY', roles: [] },
} as const;
export type Name = keyof typeof PEOPLE;

export interface World extends Readonly<Record<Name, Somebody>> {
  readonly slack: FakeSlack;
  readonly simulator: Simulator;
  /** Throws in a world that was opened without `backupServer`. */
  readonly backupServer: SimulatedBackupServer;
  /** The GitHub of a world with `ssh` or `github`; throws in any other. */
  readonly github: GithubPlatform;
  readonly store: SqlStore;
  readonly config: Config;
  readonly bot: Bot;
  readonly logged: string[];
  /** The bot's clock; only it and Slack's are turned, the cluster keeps its own time. */
  readonly clock: TurnedClock;
  /** The cluster's tasks stop where they are until they are released. */
  readonly tasks: TaskGate;
  /** Ends this bot as a stop would, and starts another on the same store, Slack and cluster; `between` has the store's file for itself. */
  restart(between?: () => void | Promise<void>): Promise<void>;
  /** Resolves when no schedule and no run is under way and nothing is on its way to Slack. */
  settled(): Promise<void>;
  /** Lets one wait fail as soon as the bot has come to rest, in a world that can tell. */
  giveUp(): GiveUp | undefined;
  /** Runs a schedule now, whenever it is due, and waits until all that came of it is done and told. */
  runs(schedule: string): Promise<void>;
  /** One round of the watch over whatever is due by the bot's clock, its news told; nothing is polled otherwise. */
  polls(): Promise<void>;
  /** Where Slack delivers in HTTP mode. */
  slackUrl(): string;
  /** The newest request of that command, or of any. */
  request(command?: string): Promise<RequestRecord>;
  /** Waits until the newest request of that command is in this state and people can see it: no old card offers its buttons. */
  becomes(state: RequestRecord['state'], command?: string): Promise<RequestRecord>;
  /** Calls that wanted to change something, as `POST /nodes/ovh1/lxc`. */
  writes(): string[];
  /** What must not change when something is refused: guests, jobs, HA, calls that change something, requests. */
  asItStands(): Promise<unknown>;
  /** The simulator's guest, or undefined. */
  guest(vmid: number): ReturnType<Simulator['world']['guest']> | undefined;
  close(): Promise<void>;
}

export interface WorldOptions {
  readonly pve?: SimulatorOptions['pve'];
  readonly simulator?: Partial<SimulatorOptions>;
  /** A Backup Server `vault` on the bot's clock, which holds the cluster's storage `pbs`. */
  readonly backupServer?: true | Partial<BackupServerOptions>;
  /** Merged into the config, top level. */
  readonly config?: Record<string, unknown>;
  /** Clusters beside `off`, whole. */
  readonly others?: Readonly<Record<string, unknown>>;
  /** Merged into the cluster's settings. */
  readonly cluster?: Record<string, unknown>;
  readonly token?: string;
  /** The bot knows the addresses of these nodes only. */
  readonly asks?: readonly string[];
  readonly store?: { readonly url: string };
  /** Network limits of the connection to the cluster, real milliseconds. */
  readonly timings?: ProxmoxOptions['timings'];
  /** Slack delivers over signed HTTP instead of Socket Mode. */
  readonly http?: boolean;
  /** SSH to the nodes, GitHub, and alerts in #ops. */
  readonly ssh?: boolean;
  /** Slack is given the pictures of cards, each as one dot. */
  readonly pictures?: boolean;
  /** GitHub alone. */
  readonly github?: boolean;
  /** Alerts in #ops, for stories of the watch. */
  readonly watch?: boolean;
  /** always: the bot looks by itself, as the owner of a cluster must with `spread`. */
  readonly polls?: 'always';
  /** A Discord server beside Slack, where everybody has an account as well; the cluster has a channel on both. */
  readonly discord?: FakeDiscord;
  /** That server has the short menu, as one that `init` has set up. */
  readonly shortMenu?: boolean;
  /** The audit is sealed, with this key. */
  readonly sealer?: AuditSealer;
  /** These schedules instead of the bot's own. */
  readonly automations?: readonly Schedule[];
}

/** `house.rules` of a site that has chosen every rule, as the demo has. */
export const ALL_RULES = {
  onboot: true,
  protection: true,
  swap: true,
  address: true,
  replication: true,
  backup: true,
  rootLogin: true,
  sudo: true,
};

export { OPS };

/** `policy:` of a world in which two others approve what destroys, without a second factor. */
export const TWO_OTHERS = { directory: join(import.meta.dirname, '../../fixtures/rules') };

/** The test's time plus what a story lets pass; nobody waits for seconds, every wait is cut short. */
export interface TurnedClock extends Clock {
  passes(ms: number): void;
  /** From now on time passes by {@link passes} alone. */
  stands(): void;
}

/** While held, no timer of the simulated cluster goes off: a task under way stays under way. */
export interface TaskGate extends SimulatorClock {
  /** From now on, or from when `once` first says so as a timer is due. */
  hold(once?: () => boolean): void;
  release(): void;
  /** The cluster's own time goes on by so much. */
  passes(ms: number): void;
}

/** Opens a bot that its caller closes, such as one that several tests share. A single test uses `openTestWorld`. */
export async function openWorld(options: WorldOptions = {}): Promise<World> {
  const tasks = taskGate();
  const simulator = await startSimulator({
    pve: options.pve,
    taskMs: 20,
    clock: tasks,
    pbs: options.backupServer !== undefined,
    ...(options.ssh ? { ssh: { programSha256: nodeProgramSha256() } } : {}),
    ...options.simulator,
  });
  const slack = await startSlack();
  // A loaded machine must not run into Slack's three seconds.
  slack.clock.freeze();
  const folder = mkdtempSync(join(tmpdir(), 'bascule-'));
  const standstill = new Standstill({
    events: () =>
      [logged, simulator.requests, slack.world.calls, options.discord?.world.calls ?? []].reduce(
        (sum, { length }) => sum + length,
        slack.delivered(),
      ),
    requests: () => open.store.requests({ limit: 200 }),
  });
  // A restart may fail, and a bot is stopped only once.
  let isStopped = false;
  // Another bot on the same store, or one that polls by itself, may post at any time.
  const giveUp = () => (options.store || options.polls ? undefined : standstill.giveUp());
  const clock = turnedClock((ms) => {
    standstill.disturb();
    slack.clock.advance(ms);
    simulator.world.reports.catchUp();
  });
  const github = options.ssh || options.github ? await openGithub(clock) : undefined;
  const backupServer = options.backupServer && (await openBackupServer(simulator, clock, options.backupServer));
  const config = configSchema.parse({
    clusters: {
      off: {
        urls: options.asks?.map((node) => simulator.url(node)) ?? simulator.urls,
        token: simulator.token(options.token ?? 'bascule@pve!operate'),
        fingerprints: [simulator.fingerprint],
        zone: 'Europe/Paris',
        house: {
          ct: { replicateTo: ['ovh3', 'ovh1'] },
          rules: ALL_RULES,
          ...(options.ssh ? { ssh: { jump: { node: 'ovh1', host: 'gate.example.org' } } } : {}),
        },
        ...(options.ssh || options.watch ? { alerts: [{ slack: OPS }] } : {}),
        ...(options.ssh ? { shell: sshOf(simulator) } : {}),
        ...(options.discord ? { channels: [OPS, options.discord.channel('ops')] } : {}),
        ...options.cluster,
      },
      ...options.others,
    },
    pbs: backupServer && { vault: backupServerSettings(backupServer) },
    people: onDiscord(github ? linked(PEOPLE_CONFIG) : PEOPLE_CONFIG, options.discord),
    ...(options.discord ? bothPlatforms(slack, options.discord, options.shortMenu) : {}),
    // Without a GitHub of its own a world asks its simulator, never the real one.
    github: github ? { apiUrl: github.apiUrl, webUrl: github.webUrl } : { apiUrl: `${simulator.urls[0]}/api/v3` },
    store: options.store ?? { file: join(folder, 'bascule.sqlite') },
    keys: join(folder, 'keys'),
    // A test types faster than people.
    limits: UNLIMITED,
    ...options.config,
  });
  const logged: string[] = [];
  const refusals: NewAuditEntry[] = [];
  const parts: BotParts = { config, simulator, slack, logged, refusals, clock, standstill, options };
  let open = await openBot(parts);
  // Its first round notes when each schedule is due. A test that turned the clock before that would skip a due time.
  open.bot.schedules.tick();
  await open.bot.schedules.settled();
  let closed = false;
  const settled = async () => {
    await open.bot.schedules.settled();
    await open.bot.runner.settled();
    await open.bot.outbox.settled();
  };
  /** It would pass for the answer to the next command. None comes while the chat is down, so the wait is short. */
  const letEndNoticeArrive = async (request: RequestRecord) => {
    const { id, endedAt, state } = request;
    if (!endedAt || state === 'withdrawn' || !hasWaitedForOthers(request, await open.store.auditOf(id))) return;
    const until = performance.now() + 2000;
    const isPosted = async () => (await open.store.message(outcomeCardKey(id, endedAt)))?.posted;
    await slack.waitFor(async () => performance.now() > until || (await isPosted()), `the notice of ${id}`);
  };
  const newest = async (command?: string) =>
    (await open.store.requests({ limit: command ? 50 : 1 })).find((one) => !command || one.command === command);
  const people = Object.fromEntries(
    Object.entries(PEOPLE).map(([name, { slack: id }]) => [name, somebody(slack, id, name, logged, giveUp)]),
  ) as Record<Name, Somebody>;
  return {
    ...people,
    slack,
    simulator,
    config,
    logged,
    clock,
    tasks,
    get backupServer() {
      if (!backupServer) throw new Error('open the world with backupServer');
      return backupServer;
    },
    get github() {
      if (!github) throw new Error('open the world with ssh or github');
      return github;
    },
    get store() {
      return open.store;
    },
    get bot() {
      return open.bot;
    },
    async restart(between) {
      await open.bot.stop();
      isStopped = true;
      await between?.();
      open = await openBot(parts);
      isStopped = false;
    },
    settled,
    giveUp,
    async runs(schedule) {
      await open.bot.schedules.settled();
      await open.bot.schedules.run('off', schedule);
      await settled();
    },
    async polls() {
      // Real polls are as far apart as the rounds of pvestatd.
      simulator.world.reports.catchUp();
      await open.bot.poller.poll('off');
      await settled();
    },
    slackUrl: () => open.url ?? '',
    async request(command) {
      const found = await newest(command);
      if (!found) throw new Error(`there is no request${command ? ` of ${command}` : ''}`);
      return found;
    },
    async becomes(state, command) {
      const what = `a request ${command ?? ''} that is ${state}`;
      const sees = () => slack.messages(OPS).map((one) => slack.visibleText(one));
      const found = await waitToSee({ name: 'the test', chat: slack, sees, logged, giveUp }, what, async () => {
        const request = await newest(command);
        return request?.state === state ? request : undefined;
      });
      // A card that is told off too late would take the next click for the next request.
      const old = () => slack.messages(OPS).some((one) => asks(one) && slack.visibleText(one).includes(found.id));
      if (state !== 'waiting') await slack.waitFor(() => !old(), `the card of ${found.id} to ask nobody any more`);
      await letEndNoticeArrive(found);
      return found;
    },
    writes: () => simulator.requests.filter((one) => one.method !== 'GET').map((one) => `${one.method} ${one.path}`),
    async asItStands() {
      const { guests, jobs, ha } = simulator.world.state;
      return structuredClone({
        guests: [...guests.values()],
        jobs: [...jobs.values()],
        ha: [...ha.resources.values()],
        effects: simulator.effects.all,
        requests: await open.store.requests({ limit: 200 }),
        reserved: [...(await open.store.reserved('off'))],
      });
    },
    guest(vmid) {
      return simulator.world.state.guests.get(vmid);
    },
    async close() {
      if (closed) return;
      closed = true;
      if (!isStopped) await open.bot.stop();
      await slack.stop();
      await github?.close();
      await backupServer?.close();
      await simulator.close();
      rmSync(folder, { recursive: true, force: true });
      const cards = slack.world.messages.map(({ blocks, edits }) => [blocks, edits]);
      const commands = await loadCommands(config);
      const misfits = refusals.flatMap((refusal) => misfitAdviceInAudit(refusal, commands));
      if (misfits.length > 0) throw new Error(misfits.join('\n'));
      const unreadable = unreadableLines(cards, commands);
      if (unreadable.length > 0)
        throw new Error(`cards suggest lines that fail when copied:\n${unreadable.join('\n')}`);
    },
  };
}

async function openBackupServer({ world }: Simulator, clock: Clock, options: true | Partial<BackupServerOptions>) {
  const server = await startBackupServer(options === true ? { clock } : { clock, ...options });
  server.serve(world);
  return server;
}

function backupServerSettings({ url, token, fingerprint }: SimulatedBackupServer) {
  return { cluster: 'off', url, token, fingerprints: [fingerprint] };
}

const PEOPLE_CONFIG = Object.fromEntries(
  Object.entries(PEOPLE)
    .filter(([, { roles }]) => roles.length > 0)
    .map(([name, { slack, roles }]) => [name, { slack, roles: [...roles] }]),
);

type PeopleConfig = Readonly<Record<string, { slack: string; roles: string[]; github?: string }>>;

function onDiscord<T extends object>(people: Readonly<Record<string, T>>, discord: FakeDiscord | undefined) {
  if (!discord) return people;
  return Object.fromEntries(
    Object.entries(people).map(([name, one]) => [name, { ...one, discord: discord.user(name).id }]),
  );
}

const bothPlatforms = (slack: FakeSlack, discord: FakeDiscord, shortMenu = false) => ({
  slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
  discord: { botToken: discord.token, guild: discord.guildId, apiUrl: discord.apiUrl, shortMenu },
});

/** Alice and Oscar by the config; everybody else can be linked by `person add`. */
function linked({ alice, oscar, ...others }: PeopleConfig): PeopleConfig {
  return { alice: { ...alice!, github: 'alice-hub' }, oscar: { ...oscar!, github: 'oscar-hub' }, ...others };
}

async function openGithub(clock: Clock): Promise<GithubPlatform> {
  const github = await githubPlatform(() => clock.now());
  for (const name of Object.keys(PEOPLE)) github.person(`${name}-hub`, ed25519(name));
  return github;
}

/** `shell:` of the config for the nodes of a simulator that has sshd. */
export function sshOf(simulator: Simulator) {
  const nodes = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return [node, { host, port, hostKeys: [hostKey] }] as const;
  });
  return { user: simulator.sshUser, key: simulator.sshKey, nodes: Object.fromEntries(nodes) };
}

export const sshWithCopyHosts = (simulator: Simulator, outside: Simulator | undefined) => ({
  ...sshOf(simulator),
  ...(outside && { copyHosts: sshOf(outside).nodes }),
});

/** Time passes at its own pace, but nobody waits for seconds: every wait is cut short. */
export const fastClock: Clock = {
  now: () => Date.now(),
  wait: (ms, signal) => pause(Math.min(ms, 20), signal),
};

/** For a whole bot. Its long waits are idle rounds, which at the pace of the short ones take much of a test's CPU. */
export const fastBotClock: Clock = { now: fastClock.now, wait: (ms, signal) => waitOfBot(ms, signal) };

function waitOfBot(ms: number, signal?: AbortSignal, turned?: AbortSignal): Promise<void> {
  return ms < 5000 ? fastClock.wait(ms, signal) : longPause(ms, 100, signal, turned);
}

function turnedClock(alsoTurn: (ms: number) => void): TurnedClock {
  let ahead = 0;
  let stoodAt: number | undefined;
  let turned = new AbortController();
  return {
    now: () => (stoodAt ?? Date.now()) + ahead,
    wait: (ms, signal) => waitOfBot(ms, signal, turned.signal),
    passes(ms) {
      ahead += ms;
      turned.abort();
      turned = new AbortController();
      alsoTurn(ms);
    },
    stands() {
      stoodAt ??= Date.now();
    },
  };
}

function taskGate(): TaskGate {
  let held: (() => void)[] | undefined;
  let due = () => false;
  let ahead = 0;
  return {
    now: () => Date.now() + ahead,
    after(ms, run) {
      let over = false;
      const timer = setTimeout(() => {
        if (due()) held ??= [];
        if (held) held.push(() => !over && run());
        else run();
      }, ms);
      return () => {
        over = true;
        clearTimeout(timer);
      };
    },
    hold(once) {
      if (once) due = once;
      else held ??= [];
    },
    passes(ms) {
      ahead += ms;
    },
    release() {
      const late = held ?? [];
      held = undefined;
      due = () => false;
      for (const run of late) run();
    },
  };
}

interface BotParts {
  readonly config: Config;
  readonly simulator: Simulator;
  readonly slack: FakeSlack;
  readonly logged: string[];
  readonly refusals: NewAuditEntry[];
  readonly clock: Clock;
  readonly standstill: Standstill;
  readonly options: WorldOptions;
}

async function openBot({ config, simulator, slack, logged, refusals, clock, standstill, options }: BotParts) {
  const log = makeLog('debug', { write: (line) => logged.push(line) });
  const chat = createSlack({
    botToken: slack.botToken,
    ...(options.http
      ? { signingSecret: slack.signingSecret, http: { host: '127.0.0.1', port: 0 } }
      : { appToken: slack.appToken }),
    apiUrl: slack.apiUrl,
    root: '/pve',
    log: (event) => log.info({ slack: event }, 'slack'),
    now: clock.now,
    editEveryMs: 20,
    ...(options.pictures && { draw: async () => tinyPng }),
  });
  const store = await openStore(config.store, options.sealer && (() => options.sealer!));
  collectRefusals(store, refusals);
  const clusters = Object.entries(config.clusters).map(([name, entry]) =>
    connectorFor([simulator])({
      name,
      urls: entry.urls,
      token: entry.token,
      tls: { fingerprints: entry.fingerprints ?? [simulator.fingerprint], viaProxy: entry.viaProxy },
      clock,
      ...(options.timings ? { timings: options.timings } : {}),
    }),
  );
  const bot = assembleTestBot(logged, {
    config,
    commands: await loadCommands(config),
    chats: options.discord ? [chat, discordOf(options.discord, log, options.shortMenu)] : [chat],
    store,
    clusters,
    pbs: options.backupServer && connectBackupServers(config, clock),
    // What the network may take is real time, also while a story lets hours pass.
    ssh: connectSsh(config, clock, log, systemClock),
    ...(options.automations ? { schedules: options.automations } : {}),
    clock,
    wires: systemClock,
    polls: options.polls ?? 'by hand',
    log,
  });
  standstill.watch(bot);
  await bot.start();
  if (chat.url) slack.deliverTo({ http: chat.url });
  return { bot, store, url: chat.url };
}

const discordOf = (
  { token: botToken, guildId, apiUrl }: FakeDiscord,
  log: ReturnType<typeof makeLog>,
  shortMenu?: boolean,
) => createDiscord({ botToken, guildId, apiUrl, shortMenu, log: (event) => log.info({ discord: event }, 'discord') });

const asks = (message: SlackMessage): boolean => labels(message).includes('Approve');
