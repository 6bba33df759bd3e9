import { withRemedy } from '../core/site/doctor-finding.ts';

// `bascule start` runs the bot until a signal ends it.

import { flushCompileCache } from 'node:module';
import { openPictures } from '../../adapters/pictures/index.ts';
import { examineStoreDisk } from '../../adapters/store/disk.ts';
import { findStrandedStore } from '../../adapters/store/going-back.ts';
import { openStore } from '../../adapters/store/index.ts';
import { findLastingFault } from '../../adapters/store/lasting-fault.ts';
import { cedar } from '../../policies/cedar.ts';
import { assembleBot, auditSealer, connectBackupServers, connectClusters, loadCommands } from '../app.ts';
import { type Bot, STANDBY_LINE } from '../bot.ts';
import { readConfigWithRemarks } from '../config/read.ts';
import type { Config } from '../config/schema.ts';
import type { Chat } from '../core/chat/chat.ts';
import { CHAT_SERVICES, type ChatService, configuredServices } from '../core/chat/platforms.ts';
import { type Clock, systemClock } from '../core/clock.ts';
import { fail } from '../core/failure.ts';
import { type Log, makeLog } from '../core/log.ts';
import { logHttpCalls } from '../core/network/call-log.ts';
import { disableWasmOptimiser } from '../core/v8-flags.cjs';
import { within } from '../core/waiting/within.ts';
import { CheckedClock } from '../health/checked-clock.ts';
import { serveHealth } from '../health/health.ts';
import { nodeClockReader } from '../health/node-clocks.ts';
import { configuredChannelsOn } from './doctor/chats.ts';
import { logSentence } from './log-sentences.ts';
import { missingAlertChannelFindings } from './missing-alert-channels.ts';
import { type OptionValues, readPortOption } from './option-values.ts';
import { print } from './print.ts';
import { startupGreeting, withFirstPostPrinted } from './terminal-greeting.ts';
import { asOwnerOfStore, becomeServiceAccount } from './without-root.ts';

const LAST_MESSAGE_WITHIN_MS = 15_000;
const PARENT_CHECK_MS = 500;
/** The first commands are answered by then, and writing the cache does not hold them up. */
const CACHE_FLUSH_AFTER_MS = 5000;

type OpenChat = (config: Config, log: Log, draw: ReturnType<typeof openPictures>) => Promise<Chat | undefined>;

/** An adapter is loaded only when its service is configured: their libraries are most of the memory. */
const CHAT_OPENERS: Record<ChatService, OpenChat> = {
  async slack(config, log, draw) {
    if (!config.slack) return undefined;
    const { createSlack } = await import('../../adapters/slack/index.ts');
    const { command, listen, publicUrl: _public, ...slack } = config.slack;
    return createSlack({
      ...slack,
      root: command,
      http: listen,
      draw,
      log: (event) => log[event.level]({ slack: event }, event.says),
    });
  },
  async discord(config, log, draw) {
    if (!config.discord) return undefined;
    const { createDiscord } = await import('../../adapters/discord/index.ts');
    const { guild, ...discord } = config.discord;
    return createDiscord({
      ...discord,
      guildId: guild,
      channels: configuredChannelsOn('discord', config),
      draw,
      log: (event) => log[event.level]({ discord: event }, event.says),
    });
  },
};

export async function openChats(config: Config, log: Log): Promise<Chat[]> {
  const chats: Chat[] = [];
  const draw = openPictures();
  for (const service of CHAT_SERVICES) {
    const chat = await CHAT_OPENERS[service](config, log, draw);
    if (chat) chats.push(chat);
  }
  return chats;
}

/** SSH is loaded only when a cluster has it. */
async function connectSshIfConfigured(config: Config, clock: Clock, log: Log) {
  if (!Object.values(config.clusters).some(({ shell }) => shell)) return [];
  const { connectSsh } = await import('./connect-ssh.ts');
  return connectSsh(config, clock, log);
}

/** Lists what a valid config may leave out, although the bot does not start without it. */
export function obstaclesToStart(config: Config): { why: string; next: string }[] {
  const obstacles = [];
  if (configuredServices(config).length === 0) {
    obstacles.push({
      why: 'the config has no chat platform',
      next: 'add slack: or discord: to the config, or try the demo: bascule demo',
    });
  }
  if (Object.keys(config.clusters).length === 0) {
    obstacles.push({ why: 'the config has no cluster', next: 'add one under clusters:' });
  }
  return obstacles;
}

/** `--health` holds beside the config's `health:`, since Docker's own check asks the port of the image's command. */
export function healthAddresses({ health }: Pick<Config, 'health'>, port: number | undefined) {
  const addresses = health ? [health] : [];
  const coversLoopback = ['127.0.0.1', 'localhost', '0.0.0.0', '::'].includes(health?.host ?? '');
  if (port !== undefined && !(coversLoopback && health?.port === port)) addresses.push({ host: '127.0.0.1', port });
  return addresses;
}

/** A person at a terminal reads sentences. Everything else gets JSON. */
function openLog(config: Config, isTerminal: boolean): Log {
  if (isTerminal) return makeLog(config.log, { write: (line) => print(logSentence(line)) });
  return makeLog(config.log);
}

/** `bascule init` waits for one of these lines in the journal of the service. */
export const READY_LINES = {
  connected: 'bascule is ready',
  withoutChat: 'bascule monitors the clusters; a chat platform is not connected',
  standby: STANDBY_LINE,
} as const;

/** Under systemd, `init` and `doctor` learn from the log which version runs. Returns the log for the line when ready. */
async function announceStart(log: Log): Promise<Log> {
  const { INVOCATION_ID: invocation, BASCULE_SERVICE: service } = process.env;
  if (process.stdout.isTTY || (invocation ?? service) === undefined) return log;
  const { versionWithBuild } = await import('./systemd/version.ts');
  // The service says that it is up whatever the level of its log.
  const readyLog = (process.ppid === 1 ? makeLog('info') : log).child({ basculeVersion: versionWithBuild() });
  readyLog.info('bascule starts');
  return readyLog;
}

/** On an empty store, the bot would run without its grants, silences and audit log, and nobody would be told. */
async function assertStoreInPlace(config: Config): Promise<void> {
  const aside = await asOwnerOfStore(config, () => findStrandedStore(config.store));
  if (aside === undefined) return;
  fail('conflict', {
    what: 'Bascule did not start',
    why: `its store is empty, and a way back has set the earlier one aside as ${aside}`,
    next: 'type that sudo bin/upgrade --back again, or sudo bin/upgrade to stay with this version. To begin anew, move what was set aside away',
  });
}

export async function start({ config: file, health: port }: OptionValues): Promise<void> {
  const healthPort = readPortOption(port, '--health');
  const { config, remarks } = readConfigWithRemarks(file);
  const isTerminal = process.stdout.isTTY === true;
  const log = openLog(config, isTerminal);
  const readyLog = await announceStart(log);
  if (config.log === 'debug' || config.log === 'trace') logHttpCalls(log);
  for (const remark of remarks) log.warn({ config: file }, remark);
  for (const obstacle of obstaclesToStart(config)) fail('bad-input', { what: 'Bascule did not start', ...obstacle });
  for (const finding of missingAlertChannelFindings(config))
    log.warn({ config: file }, `${finding.about}: ${withRemedy(finding)}`);

  let chats = await openChats(config, log);
  const greeted = Promise.withResolvers<void>();
  if (isTerminal) chats = chats.map((chat) => withFirstPostPrinted(chat, config, greeted.promise));
  becomeServiceAccount(config);
  await assertStoreInPlace(config);
  const store = await asOwnerOfStore(config, () => openStore(config.store, auditSealer(config.keys)));
  const clock: CheckedClock = new CheckedClock(systemClock, () => readNodeClocks());
  const clusters = connectClusters(config, clock, log);
  const readNodeClocks = nodeClockReader(clusters);
  const ssh = await connectSshIfConfigured(config, clock, log);
  await clock.compare();
  if (!config.policy.directory) disableWasmOptimiser();
  const bot = assembleBot({
    config,
    commands: await loadCommands(config),
    chats,
    store,
    clusters,
    ssh,
    pbs: connectBackupServers(config, clock),
    clock,
    log,
    monitorsItself: true,
    examineDisk: () => examineStoreDisk(config.store),
    onBroken: exitAfterLastMessage(config, log, (): Bot => bot),
  });

  const healthServers = await Promise.all(
    healthAddresses(config, healthPort).map((address) =>
      serveHealth(address, {
        ready: async () => bot.connected && (await store.ping()),
        status: () => bot.status(),
        metrics: () => bot.metrics(),
      }),
    ),
  );
  for (const { url } of healthServers) log.info({ url }, 'health and metrics: /healthz, /readyz and /metrics');
  stopOnSignal(log, async () => {
    await bot.stop();
    for (const server of healthServers) await server.stop();
  });

  // Node would hold its compile cache in memory until the bot exits, and write it only then.
  setTimeout(flushCompileCache, CACHE_FLUSH_AFTER_MS).unref();
  await bot.start();
  // An alert asks the policies for its buttons, and by then an upgrade may have replaced the files of the bot.
  cedar();
  readyLog.info(
    { clusters: Object.keys(config.clusters), chats: chats.map((chat) => chat.platform), store: store.kind },
    bot.connected ? READY_LINES.connected : READY_LINES.withoutChat,
  );
  if (isTerminal) print(await startupGreeting(config));
  greeted.resolve();
}

/** The bot halts before it looks for the cause, since a standby may already be taking over. */
function exitAfterLastMessage(config: Config, log: Log, bot: () => Bot): (error: unknown) => void {
  let isEnding = false;
  async function haltAndReport(error: unknown): Promise<void> {
    bot().halt();
    log.warn({ error: String(error) }, 'bascule has halted, and checks its store before it exits');
    const fault = await findLastingFault(config.store, error);
    if (fault) await within(LAST_MESSAGE_WITHIN_MS, bot().postLastMessage(fault));
  }
  return (error) => {
    if (isEnding) return;
    isEnding = true;
    const exit = () => exitOnBrokenStore(log, error);
    haltAndReport(error).then(exit, exit);
  };
}

/** The bot must not go on without its journal. It ends at once, and its supervisor starts it again. */
export function exitOnBrokenStore(log: Log, error: unknown): void {
  log.error(
    { error: String((error as Error)?.stack ?? error) },
    'bascule stops: it can no longer write its store. Start it again once the store works',
  );
  process.exit(1);
}

/** Calls `stop` and then exits, at the first SIGTERM or SIGINT or when the process that started the bot has ended. */
export function stopOnSignal(log: Log, stop: () => Promise<void>): void {
  let isStopping = false;
  const shutDown = (signal: string) => {
    if (isStopping) return;
    isStopping = true;
    log.info({ signal }, 'bascule stops; changes that are running continue at the next start');
    stop().then(
      () => process.exit(0),
      (error: unknown) => exitOnBrokenStore(log, error),
    );
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => shutDown(signal));
  // `bin/bascule.cjs` names the process whose end is ours too: the shell of npm, which passes no signal on.
  const parentPid = Number(process.env['BASCULE_PARENT'] ?? 0);
  if (parentPid > 0) {
    setInterval(() => {
      if (process.ppid !== parentPid) shutDown('the end of its parent');
    }, PARENT_CHECK_MS).unref();
  }
}
