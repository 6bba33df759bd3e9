import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { configSchema } from '../../src/config/schema.ts';
import type { Size } from '../support/fakes/healthy-cluster.ts';
import type { FakeSlack } from '../support/platforms/slack.ts';
import { ALICE, type Cluster, OPS, openSlack, startBareBolt, startOurs } from './bots.ts';
import { GOALS } from './goals.ts';
import { openLargeCluster } from './large-cluster.ts';
import { run } from './processes.ts';
import { spread } from './stats.ts';
import type { Row } from './table.ts';

/** The whole bot in real time over HTTPS, watching large estates at the default intervals. */

type Side = 'ours' | 'bare';

const READY = 'bascule is ready';
const SMALL: Size = { nodes: 10, guests: 250, type: 'lxc' };
const LARGE: Size = { nodes: 500, guests: 2500, type: 'qemu' };

function settings({ urls, token, fingerprint }: Cluster, count: number) {
  const one = { urls, token, fingerprints: [fingerprint], alerts: [{ slack: OPS }] };
  const clusters = Object.fromEntries(Array.from({ length: count }, (_, n) => [`c${n + 1}`, one]));
  return { clusters };
}

/** After the first look. Any quarter of an hour holds each question that is not a daily one. */
export async function watching(folder: string, quick: boolean): Promise<Row[]> {
  const minutes = quick ? 1 : 15;
  const rows = await Promise.all([cpuOf(folder, 10, SMALL, minutes), cpuOf(folder, 1, LARGE, minutes)]);
  return rows.flat();
}

/**
 * Every ten minutes, as by default. Its first round reads every guest and belongs to the first look: without this, the
 * minute at which the bench starts would decide whether it is measured.
 */
function fromNextMinute(): string {
  const next = new Date(Date.now() + 75_000).getUTCMinutes();
  return `${next % 10}-59/10 * * * *`;
}

async function cpuOf(folder: string, clusters: number, size: Size, minutes: number): Promise<Row[]> {
  const [cluster, slack] = [await openLargeCluster(size), await openSlack()];
  const config = { ...settings(cluster, clusters), automations: { 'rules-new': { schedule: fromNextMinute() } } };
  const { watch } = configSchema.parse({ clusters: { c1: { urls: cluster.urls, token: cluster.token } }, people: {} })
    .clusters['c1']!;
  const ours = startOurs(join(folder, `watch-${size.nodes}`), cluster, { slack }, { config });
  const bare = run('test/bench/bare-watch.ts', [JSON.stringify({ url: cluster.urls[0], clusters, ...size, watch })]);
  const passes = (ms: number) => ours.during(bare.during(setTimeout(ms)));
  try {
    await ours.prints(READY);
    await passes(100_000);
    const read = async () => ({ cpu: { ours: ours.cpu(), bare: bare.cpu() }, requests: await cluster.countRequests() });
    const before = await read();
    await passes(minutes * 60_000);
    const after = await read();
    const cpuMs = (side: Side) => after.cpu[side] - before.cpu[side];
    const requests = (side: Side) => after.requests[side] - before.requests[side];
    const row = (what: string, unit: Row['unit'], figureOf: (side: Side) => number): Row => ({
      what: `${what}, monitoring ${clusters} × ${size.nodes} nodes, ${size.guests} guests each`,
      measured: figureOf('ours'),
      baseline: figureOf('bare'),
      unit,
    });
    // The two sides do not ask equally often, so CPU a minute alone would flatter the one that asks less.
    return [
      row('CPU a minute', 'ms', (side) => cpuMs(side) / minutes),
      row('requests', 'a minute', (side) => requests(side) / minutes),
      row('CPU a request', 'µs', (side) => (cpuMs(side) * 1000) / requests(side)),
    ];
  } finally {
    await Promise.all([ours.end(), bare.end()]);
    await Promise.all([cluster.close(), slack.stop()]);
  }
}

/** From the moment the bot is ready, through its first look at 500 nodes and the rounds of a minute. */
export async function firstLook(folder: string, quick: boolean): Promise<Row[]> {
  const ms = quick ? 15_000 : 70_000;
  const [cluster, slack, bareSlack] = [await openLargeCluster(LARGE), await openSlack(), await openSlack()];
  const flags = ['--import', join(import.meta.dirname, 'block-probe.js')];
  const ours = startOurs(join(folder, 'first-look'), cluster, { slack }, { config: settings(cluster, 1), flags });
  try {
    await ours.prints(READY);
    ours.signal('SIGUSR2');
    const before = ours.cpu();
    const acks = await ours.during(commands(slack, ms));
    const share = (ours.cpu() - before) / ms;
    await ours.end();
    const longest = Number((await ours.prints('longest block')).split(' ').at(-1));
    const [measured, baseline] = [spread(acks), spread(await besideNeighbour(bareSlack, share, ms))];
    const what = `slash to ack meanwhile, none of ${acks.length} lost`;
    return [
      {
        what: 'longest block at 500 nodes, first look included',
        measured: longest,
        unit: 'ms',
        aim: GOALS.longestBlockMs,
      },
      {
        what: `${what}, p50`,
        measured: measured.p50,
        baseline: baseline.p50,
        unit: 'ms',
        aim: GOALS.acknowledgementRatio,
      },
      { what: `${what}, p99`, measured: measured.p99, baseline: baseline.p99, unit: 'ms' },
    ];
  } finally {
    await ours.end();
    await Promise.all([cluster.close(), slack.stop(), bareSlack.stop()]);
  }
}

async function besideNeighbour(slack: FakeSlack, share: number, ms: number): Promise<number[]> {
  const [bolt, neighbour] = [startBareBolt(slack), run('test/bench/neighbour.js', [String(share)])];
  try {
    await bolt.prints('ready');
    return await bolt.during(commands(slack, ms));
  } finally {
    await Promise.all([bolt.end(), neighbour.end()]);
  }
}

/** Ten a second, whether the last was acknowledged or not. Slack gives one up after 3 s. */
async function commands(slack: FakeSlack, ms: number): Promise<number[]> {
  const one = async (_: unknown, index: number) => {
    await setTimeout(index * 100);
    const begin = performance.now();
    const { status } = await slack.user(ALICE.slack).says('/pve approval list', { channel: OPS }).acked();
    const took = performance.now() - begin;
    if (status !== 'ok' || took > 3000) throw new Error(`a command was lost: ${status} after ${took} ms`);
    return took;
  };
  return Promise.all(Array.from({ length: ms / 100 }, one));
}
