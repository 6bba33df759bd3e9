import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { openStore } from '../../adapters/store/index.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { Observation } from '../../src/core/alerts/news.ts';
import type { ClusterConnection } from '../../src/core/cluster/cluster.ts';
import { makeLog } from '../../src/core/log.ts';
import { Poller } from '../../src/monitoring/polling/poller.ts';
import { calmCluster, NOT_THERE } from '../support/fakes/healthy-cluster.ts';
import type { Alarm } from './alerts.ts';

/**
 * What watching costs: many clusters of ten nodes and a hundred guests at the default intervals, with the poller, the
 * watch and a store as they are. Answers are JSON texts at hand, so neither the network nor TLS is in it. Time is the
 * bench's own: minutes pass as quickly as the work of them is done.
 */

const NODES = 10;
const GUESTS = 100;
/** Seconds between two looks, of warming up, and measured. */
const LOOK = 10;
const WARM = 300;
const MEASURED = 300;

interface Cost {
  readonly clusters: number;
  /** Of one core. */
  readonly cpu: number;
  /** MB resident. */
  readonly memory: number;
  /** Milliseconds that one look at every cluster took at the most: what the last one waits if all are due at once. */
  readonly lag: number;
  /** Milliseconds, the longest look at one cluster. */
  readonly look: number;
  readonly answers: number;
  readonly news: number;
}

const answer = calmCluster({ nodes: NODES, guests: GUESTS, type: 'lxc' });

function config(clusters: number) {
  // With `readonly`, nothing asks for the rights to recover guests, which these connections could not answer.
  const one = {
    urls: ['https://127.0.0.1:8006'],
    token: 'bench@pve!watch=x',
    readonly: true,
    systems: { ignore: ['setup'] },
  };
  const named = Array.from({ length: clusters }, (_, n) => [`c${n + 1}`, one] as const);
  return configSchema.parse({ clusters: Object.fromEntries(named), people: {} });
}

async function measure(clusters: number): Promise<Cost> {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-bench-'));
  const store = await openStore({ file: join(folder, 'watch.sqlite') });
  try {
    await store.lead(() => undefined);
    let now = Date.UTC(2026, 10, 16, 12);
    let answers = 0;
    let news = 0;
    const look = async (cluster: string, endpoint: string): Promise<Observation> => {
      answers += 1;
      const at = now / 1000;
      const text = JSON.stringify(answer(endpoint, Math.floor(at)));
      if (text === undefined) return { cluster, at, via: 'node1', endpoint, status: 500, error: NOT_THERE };
      return { cluster, at, via: 'node1', endpoint, status: 200, data: JSON.parse(text) };
    };
    const settings = config(clusters);
    const names = Object.keys(settings.clusters);
    const connections = names.map(
      (name) =>
        [
          name,
          {
            name,
            observe: (endpoint: string) => look(name, endpoint),
            observeAllNodes: async (endpoint: string) => [await look(name, endpoint)],
            balancedAddresses: async () => new Map(),
          } as Partial<ClusterConnection> as ClusterConnection,
        ] as const,
    );
    const poller = new Poller({
      config: settings,
      clusters: new Map(connections),
      pbs: new Map(),
      store,
      clock: { now: () => now, wait: () => Promise.resolve() },
      log: makeLog('error'),
      onNews: async (_cluster, told) => {
        news += told.length;
      },
      onBroken: (error) => {
        throw error;
      },
    });
    let [lag, longest] = [0, 0];
    const passes = async (seconds: number) => {
      for (let passed = 0; passed < seconds; passed += LOOK) {
        const begun = performance.now();
        for (const name of names) {
          const before = performance.now();
          await poller.poll(name);
          longest = Math.max(longest, performance.now() - before);
        }
        lag = Math.max(lag, performance.now() - begun);
        now += LOOK * 1000;
      }
    };
    await passes(WARM);
    [lag, longest, answers, news] = [0, 0, 0, 0];
    const before = process.cpuUsage();
    await passes(MEASURED);
    const { user, system } = process.cpuUsage(before);
    const broken = [...poller.counts().values()].reduce((sum, counts) => sum + counts.broken, 0);
    if (broken > 0) throw new Error(`${broken} answers broke a watcher`);
    const memory = Math.round(process.memoryUsage.rss() / 1024 ** 2);
    const cpu = (user + system) / 1e6 / MEASURED;
    return { clusters, cpu, memory, lag: Math.round(lag), look: Math.round(longest), answers, news };
  } finally {
    await store.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Each size in a process of its own, so that none pays for the memory of another. */
async function main(sizes: readonly number[]): Promise<void> {
  const self = fileURLToPath(import.meta.url);
  const rows: Cost[] = [];
  for (const size of sizes) {
    const { stdout } = await promisify(execFile)(process.execPath, [self, '--one', String(size)]);
    rows.push(JSON.parse(stdout));
  }
  const line = (cells: readonly (string | number)[]) => `| ${cells.join(' | ')} |\n`;
  process.stdout.write(
    line(['clusters', 'share of a core', 'MB resident', 'all due at once ms', 'longest look ms', 'answers/s']),
  );
  process.stdout.write(line(Array.from({ length: 6 }, () => '---')));
  for (const { clusters, cpu, memory, lag, look, answers } of rows)
    process.stdout.write(line([clusters, cpu.toFixed(3), memory, lag, look, Math.round(answers / MEASURED)]));
}

// These are loaded late, since Slack's library would count in the memory of the others.
const alerts = async () => printTimes(await (await import('./alerts.ts')).benchAlerts());
const delays = async () => printTimes(await (await import('./delays.ts')).benchDelays());

function printTimes(times: readonly Alarm[]): void {
  const rows = times.map(({ what, measured, aim }) => `| ${what} | ${measured} | ${aim} |\n`);
  process.stdout.write(`\n| what | measured | aim |\n| --- | --- | --- |\n${rows.join('')}`);
}

const [first, one] = process.argv.slice(2);
if (first === '--one') process.stdout.write(JSON.stringify(await measure(Number(one))));
else if (first === 'alerts') await alerts();
else if (first === 'delays') await delays();
else if (first !== undefined) await main(process.argv.slice(2).map(Number));
else {
  await main([10, 50, 100]);
  await alerts();
  await delays();
}
