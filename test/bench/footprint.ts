import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { FakeDiscord } from '../platforms/discord.ts';
import type { FakeSlack } from '../platforms/slack.ts';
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

const KINDS = { slack: 'Slack', discord: 'Discord', both: 'Slack and Discord' } as const;
type Kind = keyof typeof KINDS;

/** By then V8 has given back what the start took. */
const REST_MS = 30_000;
/** Between one bot's first answer and the start of the next, for its first look at the cluster. */
const APART_MS = 2000;

/** Medians over several starts, in turn with the bare handler; there is none for both platforms. */
export async function footprintRows(folder: string, cluster: Cluster, starts: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const kind of Object.keys(KINDS) as Kind[]) {
    const resting = { ours: [] as Promise<Footprint>[], bare: [] as Promise<Footprint>[] };
    for (let start = 0; start < starts; start++)
      for (const side of kind === 'both' ? (['ours'] as const) : (['ours', 'bare'] as const)) {
        const answered = Promise.withResolvers<void>();
        const seen = once(join(folder, `${kind}-${start}`), cluster, kind, side === 'bare', answered.resolve);
        resting[side].push(seen);
        await Promise.race([answered.promise, seen]);
        await pause(APART_MS);
      }
    rows.push(...rowsOf(kind, await Promise.all(resting.ours), await Promise.all(resting.bare)));
  }
  return rows;
}

function rowsOf(kind: Kind, ours: readonly Footprint[], bare: readonly Footprint[]): Row[] {
  const row = (what: string, field: keyof Footprint, unit: Row['unit'], aim?: number): Row => ({
    what: `${what}, ${KINDS[kind]}`,
    measured: median(ours.map((start) => start[field])),
    baseline: bare.length > 0 ? median(bare.map((start) => start[field])) : undefined,
    unit,
    // The goals are set against bare Bolt.
    aim: kind === 'slack' ? aim : undefined,
  });
  return [
    row('start to first answer', 'firstAnswer', 'ms', GOALS.startRatio),
    row('CPU until the first answer', 'cpu', 'ms'),
    row('memory at rest', 'resident', 'MB', GOALS.memoryRatio),
  ];
}

async function once(
  folder: string,
  cluster: Cluster,
  kind: Kind,
  bare: boolean,
  onAnswer: () => void,
): Promise<Footprint> {
  const slack = kind === 'discord' ? undefined : await openSlack();
  const discord = kind === 'slack' ? undefined : await openDiscord();
  const bot = started(folder, cluster, { slack, discord }, bare);
  try {
    const answered = await bot.during(Promise.all([slack && onSlack(slack), discord && onDiscord(discord)]));
    const firstAnswer = Math.max(...answered.map((at) => at ?? 0)) - bot.startedAt;
    const cpu = bot.cpu();
    onAnswer();
    await bot.during(pause(REST_MS));
    return { firstAnswer, cpu, resident: bot.resident() };
  } finally {
    await bot.end();
    await slack?.stop();
    await discord?.stop();
  }
}

function started(folder: string, cluster: Cluster, { slack, discord }: Platforms, bare: boolean): Running {
  if (!bare) return startOurs(folder, cluster, { slack, discord });
  return slack ? startBareBolt(slack) : startBareDiscord(discord!);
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
