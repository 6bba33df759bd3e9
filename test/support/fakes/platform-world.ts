import { type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import type { Bot } from '../../../src/bot.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import type { Clock } from '../../../src/core/clock.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { ChatDriver, Who } from '../../contract/chat-suite.ts';
import { discordDriver } from '../../contract/discord-driver.ts';
import { slackDriver } from '../../contract/slack-driver.ts';
import { webDriver } from '../../contract/web-driver.ts';
import { fastBotClock } from './bot-world.ts';
import { assembleTestBot } from './test-bot.ts';

/** A chat with Alice and Bob in it. */
interface ConnectedChat {
  readonly driver: ChatDriver;
  readonly ids: Readonly<Record<Who, string>>;
}

export const PLATFORMS: Readonly<Record<string, () => Promise<ConnectedChat>>> = {
  'Slack over Socket Mode': () => slack('socket'),
  'Slack over signed HTTP': () => slack('http'),
  Discord: async () => {
    const driver = await discordDriver();
    return { driver, ids: driver.ids };
  },
  'the web page': async () => ({ driver: await webDriver(), ids: { alice: 'alice', bob: 'bob' } }),
};

async function slack(mode: 'socket' | 'http'): Promise<ConnectedChat> {
  const driver = await slackDriver(mode);
  return { driver, ids: driver.ids };
}

/** The whole bot between a simulated cluster and one chat, in which Alice is admin and Bob operator. */
export interface PlatformWorld {
  readonly wire: ConnectedChat;
  readonly config: Config;
  readonly simulator: Simulator;
  readonly store: SqlStore;
  readonly bot: Bot;
  readonly logged: readonly string[];
  /** The newest message that this person sees and that holds all of these. */
  find(who: Who, ...parts: string[]): string | undefined;
  /** Waits for it. */
  reads(who: Who, ...parts: string[]): Promise<string>;
  /** Throws when the bot broke meanwhile. */
  close(): Promise<void>;
}

export async function openPlatformWorld(
  name: string,
  more: Readonly<Record<string, unknown>> = {},
  clock: Clock = fastBotClock,
): Promise<PlatformWorld> {
  const logged: string[] = [];
  const wire = await PLATFORMS[name]!();
  const simulator = await startSimulator({ taskMs: 20 });
  const { driver, ids } = wire;
  const { platform } = driver.chat;
  const config = configSchema.parse({
    clusters: {
      off: {
        urls: simulator.urls,
        token: simulator.token('bascule@pve!operate'),
        fingerprints: [simulator.fingerprint],
        house: { ct: { replicateTo: ['ovh3', 'ovh1'] } },
      },
    },
    people: {
      alice: { name: 'Alice', [platform]: ids.alice, roles: ['admin'] },
      bob: { name: 'Bob', [platform]: ids.bob, roles: ['operator'] },
    },
    github: { apiUrl: `${simulator.urls[0]}/api/v3` },
    store: { file: ':memory:' },
    ...more,
  });
  const store = await openStore(config.store);
  const bot = assembleTestBot(logged, {
    config,
    chats: [driver.chat],
    simulators: [simulator],
    store,
    clock,
    polls: 'always',
    log: makeLog('debug', { write: (line) => logged.push(line) }),
  });
  await bot.start();
  const find = (who: Who, ...parts: string[]) =>
    driver.seen(who).findLast((text) => parts.every((part) => text.includes(part)));
  return {
    wire,
    config,
    simulator,
    store,
    bot,
    logged,
    find,
    async reads(who, ...parts) {
      try {
        await driver.until(() => find(who, ...parts) !== undefined);
      } catch (error) {
        const seen = driver.seen(who).join('\n----\n');
        throw new Error(`${who} never saw ${JSON.stringify(parts)}, but:\n${seen}\n${logged.slice(-10).join('')}`, {
          cause: error,
        });
      }
      return find(who, ...parts)!;
    },
    async close() {
      await bot.stop();
      await simulator.close();
      await driver.close();
      const broken = logged.filter((line) => line.startsWith('BROKEN'));
      if (broken.length > 0) throw new Error(broken.join('\n'));
    },
  };
}
