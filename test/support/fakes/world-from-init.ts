import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { realClock } from '../../../adapters/simulator/cluster/clock.ts';
import {
  SITE_WORLDS,
  type SimulatedSiteName,
  startSimulator,
  type WorldSpec,
} from '../../../adapters/simulator/index.ts';
import { createSlack } from '../../../adapters/slack/index.ts';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { openStore } from '../../../adapters/store/index.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { readConfig } from '../../../src/config/read.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { BUNDLED_MAIN } from '../bundled-main.ts';
import { startSlack } from '../platforms/slack.ts';
import { fastClock, OPS, PEOPLE } from './bot-world.ts';
import { UNLIMITED } from './no-rate-limits.ts';
import { pause } from './pauses.ts';
import { somebody } from './somebody.ts';
import { assembleTestBot } from './test-bot.ts';

const TASK_MS = 7;
/** In the simulator a boot takes as long as five tasks. */
const BOOT_MS = 5 * TASK_MS;

export type WorldFromInit = Awaited<ReturnType<typeof openWorldFromInit>>;

/**
 * Runs the real `bascule init --changes` for a simulated site, and then the bot on the files that it wrote. Bot and
 * cluster share one clock, which jumps. Alice is the admin, and Oscar approves.
 */
export async function openWorldFromInit(site: SimulatedSiteName | WorldSpec, flags: readonly string[] = []) {
  let aheadMs = 0;
  const now = () => Date.now() + aheadMs;
  // A node that reboots stays away for minutes of the shared clock, so that the bot sees it missing.
  let boot: { readonly at: number; readonly run: () => void } | undefined;
  const after: typeof realClock.after = (ms, run) => {
    if (ms !== BOOT_MS) return realClock.after(ms, run);
    boot = { at: now() + toMs(2 * MINUTE), run };
    return () => undefined;
  };
  const world = typeof site === 'string' ? SITE_WORLDS[site]() : site;
  const simulator = await startSimulator({
    world,
    taskMs: TASK_MS,
    speed: 0,
    ownAddresses: world.nodes.length > 1,
    clock: { now, after },
  });
  const slack = await startSlack();
  slack.clock.freeze();
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  slack.world.listed.set(OPS, { name: 'ops' });
  const logged: string[] = [];
  const alice = somebody(slack, PEOPLE.alice.slack, 'alice', logged);
  const oscar = somebody(slack, PEOPLE.oscar.slack, 'oscar', logged);

  const folder = mkdtempSync(join(tmpdir(), 'bascule-site-'));
  const file = join(folder, 'bascule.yaml');
  // The folder is empty but for the address of the local Slack.
  writeFileSync(file, `slack: { apiUrl: '${slack.apiUrl}' }\n`, { mode: 0o600 });
  const answers = `--changes --no-start --pve-address ${simulator.urls[0]} --fingerprint ${simulator.fingerprint} --chat slack --slack-channel ops --slack-person alice --approver oscar`;
  const secrets = {
    PVE_TOKEN: simulator.token('bascule@pve!operate'),
    SLACK_APP_TOKEN: slack.appToken,
    SLACK_BOT_TOKEN: slack.botToken,
  };
  const { stdout: initSaid } = await promisify(execFile)(
    process.execPath,
    [BUNDLED_MAIN, 'init', '--config', file, ...answers.split(' '), ...flags],
    {
      cwd: folder,
      env: { ...process.env, ...secrets },
    },
  );

  const written = readConfig(file, {});
  const config = { ...written, limits: { ...written.limits, ...UNLIMITED } };
  const [cluster = ''] = Object.keys(config.clusters);
  // Long waits are mostly the bot's idle rounds, which need not come fifty times a second. A jump of the clock ends them.
  let jumped = new AbortController();
  const wait = (ms: number, signal?: AbortSignal) =>
    ms < 5000 ? fastClock.wait(ms, signal) : pause(200, signal, jumped.signal);
  const clock = { now, wait };
  const { botToken, appToken, apiUrl } = slack;
  const bot = assembleTestBot(logged, {
    config,
    chats: [createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => undefined, now, editEveryMs: 20 })],
    store: await openStore(config.store),
    clock,
    wires: systemClock,
    simulators: [simulator],
  });
  await bot.start();

  const isBusy = () =>
    [...simulator.world.nodes.values()].some(
      ({ name, replication }) =>
        simulator.tasks.of(name).some(({ status }) => status === 'running') ||
        [...replication.values()].some(({ runningSince }) => runningSince !== undefined),
    );

  /** The cluster does what has become due in that time. Then the bot looks, and posts what it has to say. */
  async function passes(seconds: number): Promise<void> {
    aheadMs += toMs(seconds);
    slack.clock.advance(toMs(seconds));
    jumped.abort();
    jumped = new AbortController();
    if (boot && boot.at <= now()) {
      boot.run();
      boot = undefined;
      await fastClock.wait(20);
    }
    simulator.haRound();
    simulator.replicationRound();
    simulator.backupJobs.round();
    while (isBusy()) await fastClock.wait(5);
    await bot.poller.poll(cluster);
    bot.schedules.tick();
    await bot.schedules.settled();
    await bot.incidents.tick();
    await bot.outbox.settled();
  }

  return {
    simulator,
    slack,
    alice,
    oscar,
    bot,
    initSaid,
    house: written.clusters[cluster]!.house,
    logged,
    now,
    passes,
    async close() {
      await bot.stop();
      await Promise.all([slack.stop(), simulator.close()]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
