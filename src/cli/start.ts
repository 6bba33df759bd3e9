import { openPictures } from '../../adapters/pictures/index.ts';
import { openStore } from '../../adapters/store/index.ts';
import { withoutOptimising } from '../../policies/index.ts';
import { assemble, auditSealer, connectBackupServers, connectClusters } from '../app.ts';
import { examineConfig } from '../config/read.ts';
import type { Config } from '../config/schema.ts';
import type { Chat } from '../core/chat.ts';
import { systemClock } from '../core/clock.ts';
import { fail } from '../core/failure.ts';
import { type Log, makeLog } from '../core/log.ts';
import { CHAT_SERVICES, type ChatService, configuredServices } from '../core/platforms.ts';
import { serveHealth } from '../health/health.ts';
import { channelsOn } from './doctor/chats.ts';
import { greeting, saysFirstPost } from './greeting.ts';
import { logSentence } from './log-sentences.ts';
import { type OptionValues, portOf } from './option-values.ts';
import { print } from './print.ts';
import { withoutAlerts } from './without-alerts.ts';

/** `bascule start`: the real thing, until a signal ends it. */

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
      channels: channelsOn('discord', config),
      draw,
      log: (event) => log[event.level]({ discord: event }, event.says),
    });
  },
};

async function openChats(config: Config, log: Log): Promise<Chat[]> {
  const chats: Chat[] = [];
  const draw = openPictures();
  for (const service of CHAT_SERVICES) {
    const chat = await CHAT_OPENERS[service](config, log, draw);
    if (chat) chats.push(chat);
  }
  return chats;
}

/** What a config may leave out, and the bot does not start without. */
export const missing = (config: Config) => [
  ...(configuredServices(config).length > 0
    ? []
    : [
        {
          why: 'the config has no chat platform',
          next: 'add slack: or discord: to the config, or try the demo: bascule demo',
        },
      ]),
  ...(Object.keys(config.clusters).length > 0
    ? []
    : [{ why: 'the config has no cluster', next: 'add one under clusters:' }]),
];

export async function start({ config: file, health: port }: OptionValues): Promise<void> {
  const healthPort = portOf(port, '--health');
  const { config: read, remarks } = examineConfig(file);
  const config =
    healthPort === undefined || read.health ? read : { ...read, health: { host: '127.0.0.1', port: healthPort } };
  const isSeen = process.stdout.isTTY === true;
  const log = makeLog(config.log, isSeen ? { write: (line) => print(logSentence(line)) } : undefined);
  for (const remark of remarks) log.warn({ config: file }, remark);
  for (const lack of missing(config)) fail('bad-input', { what: 'Bascule did not start', ...lack });
  for (const { about, says, remedy } of withoutAlerts(config))
    log.warn({ config: file }, `${about}: ${says}. Next: ${remedy ?? 'run bascule doctor'}`);
  const opened = await openChats(config, log);
  const greeted = Promise.withResolvers<void>();
  const chats = isSeen ? opened.map((chat) => saysFirstPost(chat, config, greeted.promise)) : opened;
  const store = await openStore(config.store, auditSealer(config.keys));
  const hasSsh = Object.values(config.clusters).some(({ shell }) => shell);
  const ssh = hasSsh ? (await import('./connect-ssh.ts')).connectSsh(config, systemClock, log) : [];
  if (!config.policy.directory) withoutOptimising();
  const bot = assemble({
    config,
    chats,
    store,
    clusters: connectClusters(config, systemClock, log),
    ssh,
    pbs: connectBackupServers(config, systemClock),
    clock: systemClock,
    log,
    onBroken: (error) => endNow(log, error),
  });
  const health =
    config.health &&
    (await serveHealth(config.health, {
      ready: async () => bot.connected && (await store.answers()),
      status: () => bot.status(),
      metrics: () => bot.metrics(),
    }));
  if (health) log.info({ url: health.url }, 'health and metrics: /healthz, /readyz and /metrics');
  untilSignal(log, async () => {
    await bot.stop();
    await health?.stop();
  });
  await bot.start();
  log.info(
    { clusters: Object.keys(config.clusters), chats: chats.map((chat) => chat.platform), store: store.kind },
    bot.connected
      ? 'bascule is ready'
      : 'bascule monitors the clusters; a chat platform cannot be reached yet and is tried again',
  );
  if (isSeen) print(await greeting(config));
  greeted.resolve();
}

/** Without its journal the bot must not go on: end at once, and let the supervisor start it again. */
export function endNow(log: Log, error: unknown): void {
  log.error(
    { error: String((error as Error)?.stack ?? error) },
    'bascule stops: it can no longer write its store. Start it again once the store works',
  );
  process.exit(1);
}

export function untilSignal(log: Log, stop: () => Promise<void>): void {
  let stopping = false;
  const end = (signal: string) => {
    if (stopping) return;
    stopping = true;
    log.info({ signal }, 'bascule stops; changes that are running continue at the next start');
    stop().then(
      () => process.exit(0),
      (error: unknown) => endNow(log, error),
    );
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => end(signal));
  // `bin/bascule.cjs` names the process whose end is ours too: the shell of npm, which passes no signal on.
  const parent = Number(process.env['BASCULE_PARENT'] ?? 0);
  if (parent > 0) setInterval(() => process.ppid === parent || end('the end of its parent'), 500).unref();
}
