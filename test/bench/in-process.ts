import { Agent, buildConnector, request } from 'undici';
import { connectProxmox } from '../../adapters/proxmox/index.ts';
import { openStore } from '../../adapters/store/index.ts';
import { schedules } from '../../handlers/index.ts';
import { assembleBot } from '../../src/app.ts';
import { connectSsh } from '../../src/cli/connect-ssh.ts';
import { type Config, configSchema } from '../../src/config/schema.ts';
import type { Chat, ChatListener } from '../../src/core/chat/chat.ts';
import { systemClock } from '../../src/core/clock.ts';
import { makeLog } from '../../src/core/log.ts';
import { LAUNCH_FLAGS } from '../../src/core/v8-flags.cjs';
import { within } from '../../src/core/waiting/within.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE, type Cluster, OPS } from './bots.ts';
import { run } from './processes.ts';
import { median } from './stats.ts';
import type { Row } from './table.ts';

/** The whole core with a chat that is not there: what is measured ends where a platform begins. */
export function inProcess(file: string, cluster: Cluster) {
  const config = configSchema.parse({
    clusters: { off: { urls: cluster.urls, token: cluster.token, fingerprints: [cluster.fingerprint] } },
    people: { alice: { slack: ALICE.slack, roles: ['admin'] } },
    limits: UNLIMITED,
    store: { file },
  });
  return inProcessWith(config, file);
}

/** The same with any config in which Alice has her Slack account. `polls`: as of the bot. The readers of nodes go by `nodesClock`. */
export async function inProcessWith(config: Config, file: string, polls?: 'by hand', nodesClock = systemClock) {
  const { promise: desk, resolve } = Promise.withResolvers<ChatListener>();
  let postedPlan = Promise.withResolvers<string>();
  const chat: Chat = {
    platform: 'slack',
    start: async (one) => resolve(one),
    async post(_, card) {
      if (/^(Approval|Confirm)/.test(card.title)) postedPlan.resolve(card.title);
      return { platform: 'slack', channel: OPS, message: '1' };
    },
    update: async () => undefined,
    groupsOf: async () => [],
    lastKnownGroupsOf: () => [],
    stop: async () => undefined,
  };
  const store = await openStore({ file });
  const bot = assembleBot({
    config,
    chats: [chat],
    store,
    clusters: Object.entries(config.clusters).map(([name, { urls, token, fingerprints = [] }]) =>
      connectProxmox({ name, urls, token, tls: { fingerprints }, clock: systemClock }),
    ),
    ssh: connectSsh(config, nodesClock, makeLog('warn'), systemClock),
    polls,
    // By hand, only the schedules that the config names exist.
    ...(polls ? { schedules: schedules.filter(({ name }) => name in config.automations) } : {}),
    clock: systemClock,
    log: makeLog('warn'),
    onBroken: (error) => {
      throw error;
    },
  });
  await bot.start();
  const front = await desk;
  const who = {
    actor: { platform: 'slack', id: ALICE.slack, name: 'alice' },
    place: { platform: 'slack', channel: OPS },
  } as const;
  return {
    stop: () => bot.stop(),
    bot,
    store,
    /** Milliseconds until the card is ready to be sent, which must have this title. */
    async asks(text: string, title: RegExp): Promise<number> {
      let answer = { took: Number.NaN, title: 'nothing', lines: '' };
      postedPlan = Promise.withResolvers();
      const delivery = crypto.randomUUID();
      const begin = performance.now();
      await front.command({
        ...who,
        delivery,
        input: { text },
        reply: async (card) => {
          answer = { took: performance.now() - begin, title: card.title, lines: JSON.stringify(card.lines ?? []) };
          return undefined;
        },
      });
      // A plan may be posted instead of being the reply, as after a note about the wait.
      if (/^(nothing|Waiting for)/.test(answer.title)) {
        const posted = await within(5000, postedPlan.promise);
        answer = { ...answer, title: posted ?? answer.title, took: performance.now() - begin };
      }
      if (!title.test(answer.title)) throw new Error(`${text} was answered with ${answer.title} ${answer.lines}`);
      return answer.took;
    },
    async completes(command: string, option: string, typed: string): Promise<number> {
      const begin = performance.now();
      const choices = await front.complete({ ...who, command, option, typed, options: {}, limit: 25 });
      if (choices.length === 0) throw new Error(`nothing was offered for ${command} ${option}:${typed}`);
      return performance.now() - begin;
    },
  };
}

/** One bare GET and parse, on a kept-alive connection with the same certificate check. */
export function rawCall({ urls, token, fingerprint }: Cluster, path: string) {
  const connect = buildConnector({ allowH2: false, maxCachedSessions: 0, rejectUnauthorized: false });
  const agent = new Agent({
    keepAliveTimeout: 3_500,
    connect: (options, callback) =>
      connect(options, (error, socket) => {
        if (error) return callback(error, null);
        const seen = 'getPeerCertificate' in socket ? socket.getPeerCertificate().fingerprint256 : '';
        if (seen === fingerprint) return callback(null, socket);
        socket.destroy();
        callback(new Error('another certificate'), null);
      }),
  });
  return {
    close: () => agent.destroy(),
    async once(): Promise<number> {
      const begin = performance.now();
      const response = await request(`${urls[0]}/api2/json${path}`, {
        dispatcher: agent,
        headers: { authorization: `PVEAPIToken=${token}`, accept: 'application/json' },
      });
      await response.body.json();
      return performance.now() - begin;
    },
  };
}

/** Medians of two things that take turns, after as many turns to warm up. Each resolves its milliseconds. */
export async function inTurns(turns: number, ours: () => Promise<number>, other: () => Promise<number>) {
  const [measured, baseline]: [number[], number[]] = [[], []];
  for (let turn = 0; turn < 2 * turns; turn++) {
    measured.push(await ours());
    baseline.push(await other());
  }
  return { measured: median(measured.slice(turns)), baseline: median(baseline.slice(turns)), unit: 'ms' } as const;
}

/** The rows that a file prints as JSON, run with the flags that Node has in the product. */
export async function rowsOf(file: string, folder: string): Promise<Row[]> {
  const running = run(file, [folder], {}, LAUNCH_FLAGS);
  try {
    return JSON.parse(await running.prints('"measured"'));
  } finally {
    await running.end();
  }
}
