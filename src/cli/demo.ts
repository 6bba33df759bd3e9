import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { openPictures } from '../../adapters/pictures/index.ts';
import { lastNightOf, pastBackupNights } from '../../adapters/simulator/cluster/demo-past.ts';
import {
  DEMO_VM_SETTINGS,
  type SimulatedPveVersion,
  type Simulator,
  startSimulator,
  withVmImages,
} from '../../adapters/simulator/index.ts';
import { openShells } from '../../adapters/simulator/shell/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { openStore } from '../../adapters/store/index.ts';
import { createWeb } from '../../adapters/web/index.ts';
import { assembleBot, connectBackupServers, connectClusters, loadCommands } from '../app.ts';
import { type Config, configSchema } from '../config/schema.ts';
import { wantedAllowances } from '../config/wanted-allowances.ts';
import { MINUTE } from '../core/basics/time-units.ts';
import type { Chat } from '../core/chat/chat.ts';
import { systemClock } from '../core/clock.ts';
import { fail } from '../core/failure.ts';
import { type Log, makeLog } from '../core/log.ts';
import { saveBackupNights } from '../incidents/backup-nights.ts';
import { connectSsh } from './connect-ssh.ts';
import { startDemoBackupServer } from './demo-backup-server.ts';
import { followAudit } from './demo-guide.ts';
import { demoPanel } from './demo-panel.ts';
import { DEMO_SITES, type DemoSite } from './demo-sites.ts';
import { howToSetUp, howToShowSite } from './how-to-call.ts';
import { type OptionValues, readPortOption, readPveOption } from './option-values.ts';
import { print } from './print.ts';
import { exitOnBrokenStore, stopOnSignal } from './start.ts';

/** Runs `bascule demo`. `bascule start` uses nothing of this file. */
export async function runDemo(options: OptionValues): Promise<void> {
  const port = readPortOption(options.port, '--port');
  const site = readSiteOption(options.site);
  const { shells, stop, url } = await startDemo({ port, site, pve: readPveOption(options.pve) });
  stopOnSignal(makeLog('warn'), stop);
  print(`Bascule demo: ${url}`);
  print(`A shell on one of its nodes: bash --rcfile ${join(shells, site.shellOn)}`);
  print(`For your own cluster: ${howToSetUp()}`);
}

const DEFAULT_SITE = DEMO_SITES['four-nodes'];

function readSiteOption(text: string | undefined): DemoSite {
  if (text === undefined) return DEFAULT_SITE;
  const site = new Map(Object.entries(DEMO_SITES)).get(text);
  const next = `use one of these: ${Object.keys(DEMO_SITES).join(', ')}`;
  return site ?? fail('bad-input', { what: 'Nothing was done', why: `--site ${text} is not a site of the demo`, next });
}

const listOtherSites = (shown: DemoSite) =>
  Object.entries(DEMO_SITES)
    .filter(([, site]) => site !== shown)
    .map(([name, { about }]) => ({ about, command: howToShowSite(name) }));

const { timeZone: zone } = Intl.DateTimeFormat().resolvedOptions();

export interface DemoOptions {
  readonly site?: DemoSite;
  readonly port?: number;
  readonly pve?: SimulatedPveVersion;
  readonly taskMs?: number;
  /** How many times faster HA and replication are than on a real cluster. */
  readonly speed?: number;
  readonly log?: Log;
  readonly otherChats?: OtherChats;
}

/** Chats beside the web page, with what they add to the config. The pictures of the manual are taken there. */
interface OtherChats {
  readonly chats: readonly Chat[];
  readonly settings: object;
  readonly cluster: object;
  accountsOf(person: string): object;
}

/** Starts the real bot against a simulated cluster, with a web chat instead of Slack and Discord. */
export async function startDemo(options: DemoOptions = {}) {
  const { log = makeLog('warn'), site = DEFAULT_SITE } = options;
  const simulator = await startDemoCluster(options);
  const spare = await startDemoSpare(options);
  const backupServer = site.hasBackupServer && (await startDemoBackupServer(simulator, spare));
  const store = await openStore({ file: ':memory:' });
  const web = createWeb({
    host: '127.0.0.1',
    port: options.port ?? 0,
    people: site.people.map(({ id, name, about }) => ({ id, name, about })),
    channels: [{ id: 'ops', name: 'ops', about: site.about }],
    panel: demoPanel(simulator, site.troubles, backupServer && [backupServer.trouble]),
    guide: { steps: site.tour(simulator, followAudit(store)), afterwards: howToSetUp(), sites: listOtherSites(site) },
    log,
    draw: openPictures(),
  });
  const shells = await openShells(simulator);
  const hookSecret = randomBytes(16).toString('hex');
  const config = demoConfig(simulator, hookSecret, options.otherChats, site, backupServer?.settings, spare);
  simulator.allowOnNodes(wantedAllowances(config, 'demo'));
  site.prepare(simulator);
  if (spare) {
    spare.allowOnNodes(wantedAllowances(config, 'spare'));
    site.prepare(spare);
  }
  backupServer?.runDueJobs();
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world) - MINUTE);
  await saveBackupNights(store, 'demo', pastBackupNights(simulator.world, zone));
  const bot = assembleBot({
    config,
    commands: await loadCommands(config),
    chats: [web, ...(options.otherChats?.chats ?? [])],
    store,
    clusters: connectClusters(config, systemClock, log),
    pbs: connectBackupServers(config, systemClock),
    ssh: connectSsh(config, systemClock, log),
    clock: systemClock,
    log,
    onBroken: (error) => exitOnBrokenStore(log, error),
  });
  await bot.start();
  if (bot.webhooksUrl === undefined) throw new Error('the bot of the demo does not listen for webhooks');
  simulator.notifyTo(`${bot.webhooksUrl}/hooks/pve/demo`, hookSecret);
  return {
    url: web.url,
    simulator,
    bot,
    config,
    store,
    /** This folder holds a `bash` start file for each node. */
    shells: shells.folder,
    stop: async () => {
      await bot.stop();
      await shells.close();
      await backupServer?.close();
      await spare?.close();
      await simulator.close();
    },
  };
}

async function startDemoSpare({ site, ...options }: DemoOptions): Promise<Simulator | undefined> {
  const world = site?.spare?.(options.pve);
  return site && world && startDemoCluster({ ...options, site: { ...site, simulate: () => ({ world }) } });
}

export async function startDemoCluster(options: DemoOptions): Promise<Simulator> {
  const simulated = (options.site ?? DEFAULT_SITE).simulate(options.pve);
  const simulator = await startSimulator({
    pve: options.pve,
    ...simulated,
    // A visitor cannot grant the optional privileges, so the token has them.
    world: withVmImages(simulated.world, ['VM.Snapshot.Rollback'], ['Sys.Syslog']),
    taskMs: options.taskMs ?? 1200,
    unreachableMs: 300,
    // HA runs in real time, because how long a node was unreachable tells a failover from a move.
    speed: options.speed ?? 1,
    ssh: { programSha256: nodeProgramSha256() },
    github: true,
  });
  // Replication that is due at the start would otherwise count as late for the first minute.
  simulator.replicationRound();
  return simulator;
}

export function demoConfig(
  simulator: Simulator,
  hookSecret: string,
  others?: OtherChats,
  site = DEFAULT_SITE,
  backupServer?: object,
  spare?: Simulator,
): Config {
  const house = { vm: { images: DEMO_VM_SETTINGS.images }, ssh: { longest: 'never' }, ...site.cluster.house };
  return configSchema.parse({
    ...others?.settings,
    hooks: { port: 0 },
    clusters: {
      demo: { ...demoClusterSettings(simulator, hookSecret), ...site.cluster, house, ...others?.cluster },
      ...(spare && { spare: { ...demoClusterSettings(spare, hookSecret), ...site.cluster, house } }),
    },
    pbs: backupServer && { vault: { cluster: 'demo', ...backupServer } },
    ...site.settings,
    github: { apiUrl: simulator.github.apiUrl },
    // Somebody who removes a key in the demo should not wait an hour.
    automations: { 'key-drift': { schedule: '* * * * *' }, 'queued-grants': { schedule: '* * * * *' } },
    people: Object.fromEntries(
      site.people.map(({ id, name, roles, ...more }) => [
        id,
        {
          name,
          web: id,
          ...others?.accountsOf(id),
          roles: [...roles],
          github: 'github' in more ? more.github : undefined,
        },
      ]),
    ),
    store: { file: ':memory:' },
  });
}

function demoClusterSettings(simulator: Simulator, hookSecret: string) {
  const sshHosts = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return [node, { host, port, hostKeys: [hostKey] }] as const;
  });
  return {
    urls: simulator.urls,
    token: simulator.token('bascule@pve!operate'),
    fingerprints: [simulator.fingerprint],
    zone,
    channels: ['ops'],
    alerts: [{ web: 'ops' }],
    // Somebody who breaks something here looks at the chat next, so all intervals are short.
    watch: {
      hookSecret,
      resources: '10s',
      replication: '10s',
      replicationFailing: '1min',
      health: '10s',
      systems: '10s',
      systemsFailing: '15s',
      links: '15s',
      backups: '30s',
      slow: '10s',
    },
    shell: { user: simulator.sshUser, key: simulator.sshKey, nodes: Object.fromEntries(sshHosts) },
  };
}
