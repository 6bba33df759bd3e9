import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { connectProxmox } from '../../adapters/proxmox/index.ts';
import { openStore } from '../../adapters/store/index.ts';
import { migrate } from '../../adapters/store/migrations.ts';
import { openSqlite } from '../../adapters/store/sqlite.ts';
import { schedules as allSchedules } from '../../handlers/index.ts';
import { assembleBot } from '../../src/app.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { Chat } from '../../src/core/chat/chat.ts';
import { systemClock as clock } from '../../src/core/clock.ts';
import { makeLog } from '../../src/core/log.ts';
import { grantEntry, granted } from '../support/commands/fake-access.ts';
import { type Cluster, OPS } from './bots.ts';
import { GOALS } from './goals.ts';
import { openLargeCluster } from './large-cluster.ts';
import { manyRequests } from './many-requests.ts';
import type { Row } from './table.ts';

/** What the bot does by the clock. Arguments: a folder, then perhaps names of schedules, `ended-grants` or `forgetting`. Prints rows. */

const [folder = '', ...only] = process.argv.slice(2);
const isWanted = (name: string) => only.length === 0 || only.includes(name);

/** Milliseconds. */
async function costOf(work: () => Promise<unknown>): Promise<{ block: number; cpu: number }> {
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  // It measures from one tick to the next.
  await delay(5);
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  await delay(5);
  delays.disable();
  return { block: delays.max / 1e6, cpu: (user + system) / 1000 };
}

/** It does nothing by itself, and what it posts goes nowhere. */
async function idleBot({ urls, token, fingerprint }: Cluster, file = 'schedules.sqlite') {
  const fingerprints = [fingerprint];
  const house = { snapshots: [{ tags: ['prod'], keep: { daily: '5d' } }] };
  const config = configSchema.parse({
    clusters: { off: { urls, token, fingerprints, house, alerts: [{ slack: OPS }] } },
    people: {},
    automations: Object.fromEntries(allSchedules.map(({ name }) => [name, { enabled: false }])),
    store: { file: join(folder, file) },
  });
  const titles: string[] = [];
  const chat: Chat = {
    platform: 'slack',
    start: async () => undefined,
    post: (_, { title }) => delay(1, { platform: 'slack', channel: OPS, message: `${titles.push(title)}` }),
    update: async () => undefined,
    groupsOf: async () => [],
    lastKnownGroupsOf: () => [],
    stop: async () => undefined,
  };
  const store = await openStore(config.store);
  const bot = assembleBot({
    config,
    chats: [chat],
    store,
    clusters: [connectProxmox({ name: 'off', urls, token, tls: { fingerprints }, clock })],
    clock,
    polls: 'by hand',
    log: makeLog('warn'),
    onBroken: (error) => {
      throw error;
    },
  });
  await bot.start();
  // The made-up cluster cannot be changed.
  await bot.runner.stop();
  return { bot, store, titles };
}

async function schedules(): Promise<Row[]> {
  const cluster = await openLargeCluster({ nodes: 500, guests: 2500, type: 'qemu' });
  const { bot, store, titles } = await idleBot(cluster);
  const rows: Row[] = [];
  for (const name of allSchedules.map((one) => one.name).filter(isWanted)) {
    const once = () => costOf(() => bot.schedules.run('off', name).then(() => bot.outbox.settled()));
    const [first, second] = [await once(), await once()];
    rows.push(
      {
        what: `longest block by ${name}, 500 nodes, 2,500 VMs`,
        measured: Math.max(first.block, second.block),
        unit: 'ms',
        aim: GOALS.longestBlockMs,
      },
      { what: `CPU of ${name}, first run`, measured: first.cpu, unit: 'ms' },
      { what: `CPU of ${name}, second run`, measured: second.cpu, unit: 'ms' },
    );
  }
  const asked = await store.requests({ requester: 'automation:backup-tests' });
  await Promise.all([bot.stop(), cluster.close()]);
  const failed = titles.find((title) => title.includes('FAILED'));
  if (failed) throw new Error(failed);
  if (isWanted('backup-tests') && asked.length === 0) throw new Error('backup-tests asked for no test');
  return rows;
}

/** After a course, its guests are off, and each has a grant that has ended. */
async function endedGrants(): Promise<Row[]> {
  if (!isWanted('ended-grants')) return [];
  async function costOfRound(guests: number): Promise<number> {
    const cluster = await openLargeCluster({ nodes: 5, guests, type: 'lxc', status: 'stopped' });
    const { bot, store } = await idleBot(cluster, `grants-${guests}.sqlite`);
    for (let vmid = 101; vmid <= 100 + guests; vmid++) {
      const record = { ...grantEntry(granted({ vmid, until: '20200101T000000Z' })), run: `r${vmid}`, at: 1 };
      const { shelf, key, value, run, at } = record;
      await store.writeRecord(record, [{ at, id: run, kind: 'book', who: 'bot', body: { shelf, key, value } }]);
    }
    const round = async () => {
      for (const name of ['access-after-start', 'access-ended']) await bot.schedules.run('off', name);
    };
    await round();
    const costs = [await costOf(round), await costOf(round), await costOf(round)];
    await Promise.all([bot.stop(), cluster.close()]);
    return Math.min(...costs.map(({ cpu }) => cpu));
  }
  const [few, many] = [await costOfRound(125), await costOfRound(1000)];
  const what = 'CPU of a round with 1,000 ended grants of stopped guests, against 125';
  return [{ what, measured: many, baseline: few, unit: 'ms', aim: 8 }];
}

/** Half of the requests are due, as after an update from a version that forgot none. */
async function forgetting(): Promise<Row[]> {
  if (!isWanted('forgetting')) return [];
  const file = join(folder, 'forgetting.sqlite');
  const db = openSqlite(file);
  await migrate(db);
  await manyRequests(db, 100_000, Date.now());
  await db.destroy();
  const store = await openStore({ file });
  await store.lead(() => undefined);
  const before = Date.now() - 50_000 * 60_000;
  const { block } = await costOf(async () => {
    for (let hour = 0; hour < 5; hour++) {
      await store.forgetDeliveries(before);
      await store.forgetIncidents(before);
      await store.forgetRequests(before);
      await delay(5);
    }
  });
  await store.close();
  return [
    {
      what: 'longest block by the hourly forgetting, 100,000 requests',
      measured: block,
      unit: 'ms',
      aim: GOALS.longestBlockMs,
    },
  ];
}

process.stdout.write(
  `${JSON.stringify([...(await schedules()), ...(await endedGrants()), ...(await forgetting())])}\n`,
);
