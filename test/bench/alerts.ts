import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import type { WorldSpec } from '../../adapters/simulator/cluster/types.ts';
import { basculeRights, type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import type { PveNotification } from '../../adapters/simulator/notifications/index.ts';
import { createSlack } from '../../adapters/slack/index.ts';
import { openStore } from '../../adapters/store/index.ts';
import { assembleBot, connectClusters } from '../../src/app.ts';
import { configSchema } from '../../src/config/schema.ts';
import { systemClock } from '../../src/core/clock.ts';
import { makeLog } from '../../src/core/log.ts';
import { MONITORING_STARTED } from '../../src/core/text/common-words.ts';
import { type FakeSlack, startSlack } from '../support/platforms/slack.ts';
import { OPS } from './bots.ts';
import { spread } from './stats.ts';

/**
 * How soon people read of it: the whole bot in its own time at the default intervals, against simulated clusters over
 * HTTPS and a Slack that counts its rate limits. All of them share this one process, so what is measured is the most.
 */

const SECRET = 'bench-horse-battery-staple';
const HOOKS = 100;
const PLUGS = 6;
const BACKUPS = 500;
const STORM_MS = 60_000;
/** A channel of its own, so that the threads of the dead nodes are not counted with it. */
const STORM = 'C000DEV';

export interface Alarm {
  readonly what: string;
  readonly measured: string;
  readonly aim: string;
}

export async function benchAlerts(): Promise<readonly Alarm[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-alerts-'));
  const slack = await startSlack();
  slack.world.enforceTiers = true;
  const [storm, calm, ...plugs] = await Promise.all([
    startSimulator({ taskMs: 5, speed: 0, world: crowded() }),
    startSimulator({ speed: 0, world: wide() }),
    ...Array.from({ length: PLUGS }, () => startSimulator({ speed: 1 })),
  ]);
  const clusters = new Map([
    ['storm', storm!],
    ['calm', calm!],
    ...plugs.map((one, n) => [`plug${n + 1}`, one] as const),
  ]);
  const bot = await openBot(folder, slack, clusters);
  try {
    const isSeen = () => texts(slack, MONITORING_STARTED).length === 2 && texts(slack, 'unknown so far').length === 0;
    await slack.waitFor(isSeen, 'the first looks, on the cards of both channels', 60_000);
    // What is stamped with the very second of the first look counts as found by it.
    await systemClock.wait(2000);
    const hooks = `${bot.webhooksUrl}/hooks/pve`;
    const first = await plugToCard(slack, plugs);
    storm!.notifyTo(`${hooks}/storm`, SECRET);
    const many = await failing(slack, storm!);
    return [await hookToPost(slack, calm!, `${hooks}/calm`), first, ...many];
  } finally {
    await bot.stop();
    await slack.stop();
    for (const one of clusters.values()) await one.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function openBot(folder: string, slack: FakeSlack, clusters: ReadonlyMap<string, Simulator>) {
  const log = makeLog('error');
  const config = configSchema.parse({
    hooks: { port: 0 },
    clusters: Object.fromEntries(
      [...clusters].map(([name, simulator]) => [
        name,
        {
          urls: simulator.urls,
          token: simulator.token('bascule@pve!watch'),
          fingerprints: [simulator.fingerprint],
          alerts: [{ slack: name === 'storm' ? STORM : OPS }],
          watch: { hookSecret: SECRET },
        },
      ]),
    ),
    people: {},
  });
  const { botToken, appToken, apiUrl } = slack;
  const bot = assembleBot({
    config,
    chats: [createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => undefined })],
    store: await openStore({ file: join(folder, 'alerts.sqlite') }),
    clusters: connectClusters(config, systemClock, log),
    schedules: [],
    clock: systemClock,
    log,
    onBroken: (error) => {
      throw error;
    },
  });
  await bot.start();
  return bot;
}

const texts = (slack: FakeSlack, ...parts: string[]) =>
  slack.world.messages.filter((one) => {
    const text = slack.visibleText(one);
    return one.threadTs === undefined && parts.every((part) => text.includes(part));
  });

const ofStorm = (slack: FakeSlack) => slack.world.messages.filter(({ channel }) => channel === STORM);

/** One after the other, each an incident of its own: more than Slack takes in a second, so its limits are off. */
async function hookToPost(slack: FakeSlack, simulator: Simulator, url: string): Promise<Alarm> {
  slack.world.enforceTiers = false;
  const took: number[] = [];
  const worked: number[] = [];
  for (let n = 0; n < HOOKS; n += 1) {
    const node = `rack${n}`;
    const [begun, before] = [performance.now(), process.cpuUsage()];
    const posted = slack.waitFor(() => slack.visibleText(slack.world.messages.at(-1)!).includes(`: ${node},`));
    const status = await simulator.notify(url, SECRET, fencing(node));
    if (status !== 202) throw new Error(`a webhook was answered ${status}`);
    await posted;
    took.push(performance.now() - begun);
    const { user, system } = process.cpuUsage(before);
    worked.push((user + system) / 1000);
  }
  const [{ p50, p99 }, work] = [spread(took), spread(worked)];
  return {
    what: `webhook to post, ${HOOKS} one at a time`,
    measured: `p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms; of that at work ${work.p50.toFixed(0)} and ${work.p99.toFixed(0)} ms`,
    aim: 'p99 ≤ 100 ms',
  };
}

const fencing = (node: string): PveNotification => ({
  type: 'fencing',
  severity: 'error',
  title: `Trying to fence node '${node}' `,
  message: `Status:    Try to fence node '${node}'\n`,
  fields: { hostname: node },
});

/** Plugs pulled at moments of their own between two looks; no webhook helps. */
async function plugToCard(slack: FakeSlack, simulators: readonly Simulator[]): Promise<Alarm> {
  const took = await Promise.all(
    simulators.map(async (simulator, n) => {
      await systemClock.wait((n * 10_000) / simulators.length);
      const begun = performance.now();
      await simulator.unplug('ovh2');
      await slack.waitFor(() => texts(slack, 'ovh2', `plug${n + 1}`, 'UNREACHABLE').length > 0, 'the card', 60_000);
      return performance.now() - begun;
    }),
  );
  return {
    what: `plug pulled to first card, ${simulators.length} clusters`,
    measured: `${(Math.min(...took) / 1000).toFixed(1)} to ${(Math.max(...took) / 1000).toFixed(1)} s`,
    aim: '≤ 11 s: one interval and 1 s',
  };
}

/** Their storage is full, so every backup of the night fails, each with a task and a notification. */
async function failing(slack: FakeSlack, simulator: Simulator): Promise<readonly Alarm[]> {
  simulator.onTask({ type: 'vzdump', times: BACKUPS }, { fail: 'No space left on device', stage: 'writing' });
  const before = { messages: ofStorm(slack).length, calls: slack.world.calls.length, asked: simulator.requests.length };
  const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
  const begun = performance.now();
  for (const [n, { vmid, node }] of [...simulator.world.state.guests.values()].entries()) {
    await systemClock.wait(Math.max(0, begun + (n * STORM_MS) / BACKUPS - performance.now()));
    const { statusCode, body } = await request(`${simulator.url(node)}/api2/json/nodes/${node}/vzdump`, {
      method: 'POST',
      dispatcher,
      headers: {
        authorization: `PVEAPIToken=${simulator.token('root@pam!root')}`,
        'content-type': 'application/x-www-form-urlencoded',
      },
      body: `vmid=${vmid}&storage=backups`,
    });
    await body.dump();
    if (statusCode !== 200) throw new Error(`vzdump was answered ${statusCode}`);
  }
  await slack.waitFor(
    () => ofStorm(slack).some((one) => slack.visibleText(one).includes(`and ${BACKUPS - 2} more`)),
    'all of them on a card',
    60_000,
  );
  await dispatcher.close();
  const calls = slack.world.calls
    .slice(before.calls)
    .filter(({ method, args }) => method.startsWith('chat.') && args.channel === STORM);
  const refused = calls.filter(({ answer }) => answer === 'ratelimited').length;
  const edits = calls.filter(({ method }) => method === 'chat.update').length;
  return [
    {
      what: `${BACKUPS} failed backups in ${STORM_MS / 1000} s: messages`,
      measured: String(ofStorm(slack).length - before.messages),
      aim: '1',
    },
    {
      what: 'the same: calls to Slack',
      measured: `${calls.length}, ${edits} of them edits, ${refused} over the rate limit`,
      aim: 'none over it',
    },
  ];
}

/** A node for each webhook: for one that is not there, a webhook calls nobody. */
function wide(): WorldSpec {
  const nodes = Array.from({ length: HOOKS }, (_, n) => ({ name: `rack${n}` }));
  return { cluster: 'calm', nodes, storages: [], guests: [], ...basculeRights() };
}

/** Four nodes with many small containers, and a storage for their backups. */
function crowded(): WorldSpec {
  const nodes = ['ovh1', 'ovh2', 'ovh3', 'ovh4'];
  return {
    cluster: 'storm',
    nodes: nodes.map((name) => ({ name })),
    storages: [
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 2 ** 44 },
      { id: 'backups', type: 'nfs', content: ['backup'], shared: true, total: 2 ** 44 },
    ],
    guests: Array.from({ length: BACKUPS }, (_, n) => ({ vmid: 1000 + n, node: nodes[n % 4]!, name: `ct${n}` })),
    backupJobs: [{ id: 'nightly', storage: 'backups', schedule: '02:30', vmid: 'all' }],
    ...basculeRights(),
  };
}
