import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { FakeDiscord } from '../support/platforms/discord.ts';
import type { FakeSlack } from '../support/platforms/slack.ts';
import {
  ALICE,
  type Cluster,
  OPS,
  openDiscord,
  openSlack,
  type Platforms,
  startBareBolt,
  startBareDiscord,
  startOurs,
} from './bots.ts';
import { GOALS } from './goals.ts';
import type { Running } from './processes.ts';
import { median } from './stats.ts';
import type { Row } from './table.ts';

interface Footprint {
  /** Milliseconds from the start of the process to the first answer in a channel. */
  readonly firstAnswer: number;
  /** Milliseconds of CPU until then. On a busy machine this varies less than the time does. */
  readonly cpu: number;
  /** MB resident after the first answer and a while without work. */
  readonly resident: number;
}

interface Setup {
  readonly name: string;
  readonly platforms: readonly (keyof Platforms)[];
  /** The goals are set against bare Bolt. */
  readonly hasGoals?: true;
}

const SETUPS: readonly Setup[] = [
  { name: 'Slack', platforms: ['slack'], hasGoals: true },
  { name: 'Discord', platforms: ['discord'] },
  { name: 'Slack and Discord', platforms: ['slack', 'discord'] },
];

/** By then V8 has given back what the start took. */
const REST_MS = 30_000;
/** Between one bot's first answer and the start of the next, for its first look at the cluster. */
const APART_MS = 2000;

/** Medians over several starts, in turn with the bare bot. There is no bare bot for both platforms at once. */
export async function footprintRows(folder: string, cluster: Cluster, starts: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [index, setup] of SETUPS.entries()) {
    const startBascule = (name: string) => (platforms: Platforms) =>
      startOurs(join(folder, `start-${index}-${name}`), cluster, platforms);
    const fastBotClock = { ours: [] as Promise<Footprint>[], bare: [] as Promise<Footprint>[] };
    const startAndLetRest = async (side: keyof typeof fastBotClock, startBot: StartBot) => {
      const answered = Promise.withResolvers<void>();
      const footprint = measure(setup, startBot, REST_MS, answered.resolve);
      fastBotClock[side].push(footprint);
      await Promise.race([answered.promise, footprint]);
      await pause(APART_MS);
    };
    // The figures are for a warm compile cache. A bot writes that only after some seconds, when the next has begun.
    await measure(setup, startBascule('warm-up'), 0);
    for (let start = 0; start < starts; start++) {
      await startAndLetRest('ours', startBascule(String(start)));
      if (setup.platforms.length === 1) await startAndLetRest('bare', startBare);
    }
    rows.push(...rowsOf(setup, await Promise.all(fastBotClock.ours), await Promise.all(fastBotClock.bare)));
  }
  return rows;
}

function rowsOf(setup: Setup, ours: readonly Footprint[], bare: readonly Footprint[]): Row[] {
  const row = (what: string, field: keyof Footprint, unit: Row['unit'], aim?: number): Row => ({
    what: `${what}, ${setup.name}`,
    measured: median(ours.map((start) => start[field])),
    baseline: bare.length > 0 ? median(bare.map((start) => start[field])) : undefined,
    unit,
    aim: setup.hasGoals ? aim : undefined,
  });
  return [
    row('start to first answer', 'firstAnswer', 'ms', GOALS.startRatio),
    row('CPU until the first answer', 'cpu', 'ms'),
    row('memory at rest', 'resident', 'MB', GOALS.memoryRatio),
  ];
}

type StartBot = (platforms: Platforms) => Running;

async function measure(setup: Setup, startBot: StartBot, restMs: number, onAnswer?: () => void): Promise<Footprint> {
  const slack = setup.platforms.includes('slack') ? await openSlack() : undefined;
  const discord = setup.platforms.includes('discord') ? await openDiscord() : undefined;
  const bot = startBot({ slack, discord });
  try {
    const answered = await bot.during(Promise.all([slack && onSlack(slack), discord && onDiscord(discord)]));
    const firstAnswer = Math.max(...answered.map((at) => at ?? 0)) - bot.startedAt;
    const cpu = bot.cpu();
    onAnswer?.();
    await bot.during(pause(restMs));
    return { firstAnswer, cpu, resident: bot.resident() };
  } finally {
    await bot.end();
    await slack?.stop();
    await discord?.stop();
  }
}

function startBare({ slack, discord }: Platforms): Running {
  if (slack) return startBareBolt(slack);
  if (discord) return startBareDiscord(discord);
  throw new Error('a bare bot needs a platform');
}

/** Asks as soon as the bot is connected; resolves `performance.now()` of the answer. */
async function onSlack(slack: FakeSlack): Promise<number> {
  await slack.waitFor(() => slack.sockets.connections.length > 0, 'a connection', 60_000);
  slack.user(ALICE.slack).says('/pve quorum', { channel: OPS });
  await slack.waitFor(() => slack.world.messages.length > 0, 'an answer', 60_000);
  return performance.now();
}

async function onDiscord(discord: FakeDiscord): Promise<number> {
  await discord.waitFor(() => discord.gateway.live().length > 0, 'a connection', 60_000);
  const exchange = discord.user(ALICE.discord).uses('quorum');
  await discord.waitFor(() => exchange.answers.some((one) => !one.loading), 'an answer', 60_000);
  return performance.now();
}
