import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { GOALS } from './goals.ts';
import { inProcess, inTurns, rawCall } from './in-process.ts';
import { openLargeCluster } from './large-cluster.ts';
import { openListedCluster } from './listed-cluster.ts';
import type { Row } from './table.ts';

/** Lists and completion on large clusters, with the shipped policies. Argument: a folder. Prints rows. */

const folder = process.argv[2]!;

async function manyGuests(): Promise<Row[]> {
  const cluster = await openLargeCluster({ nodes: 50, guests: 10_000, type: 'lxc' });
  const bot = await inProcess(join(folder, 'guests.sqlite'), cluster);
  const call = rawCall(cluster, '/cluster/resources');
  const list = await inTurns(31, () => bot.asks('ct list', /^10000 containers/), call.once);
  const first = await bot.completes('ct show', 'vmid', '');
  await Promise.all([bot.stop(), call.close(), cluster.close()]);
  return [
    { what: 'ct list of 10,000 guests against one GET and parse, p50', ...list },
    { what: 'completion at 10,000 guests, the key that asks the cluster', measured: first, unit: 'ms' },
  ];
}

/** With the title that each must answer with. */
const LISTS = {
  'vm list': /^2500 VMs/,
  'node list': /^500 nodes/,
  'cluster status': /500 of 500 nodes up/,
  'ha list': /1000 guests/,
  'replication list': /^2500 replication jobs/,
  'replication missing': /^Every guest/,
  'backup list': /^Backups OK, 2500/,
  'backup calendar': /2500 guests/,
  'recovery plan': /^Recovery plan/,
  'rules check': /2500 guests/,
};

async function longestBlock(work: () => Promise<unknown>): Promise<number> {
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  // It measures from one tick to the next.
  await delay(5);
  await work();
  await delay(5);
  delays.disable();
  return delays.max / 1e6;
}

async function manyNodes(): Promise<Row[]> {
  const cluster = await openListedCluster({ nodes: 500, guests: 2500, type: 'qemu' });
  const bot = await inProcess(join(folder, 'nodes.sqlite'), cluster);
  const rows: Row[] = [];
  for (const [text, title] of Object.entries(LISTS)) {
    rows.push({
      what: `longest block by ${text}, 500 nodes, 2,500 VMs, first time`,
      measured: await longestBlock(() => bot.asks(text, title)),
      unit: 'ms',
      aim: GOALS.longestBlockMs,
    });
  }
  await Promise.all([bot.stop(), cluster.close()]);
  return rows;
}

process.stdout.write(`${JSON.stringify([...(await manyGuests()), ...(await manyNodes())])}\n`);
