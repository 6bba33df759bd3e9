import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { openPictures } from '../../adapters/pictures/index.ts';
import { addPbsBackups, lastNightOf, pastBackupNights } from '../../adapters/simulator/cluster/demo-past.ts';
import { DEMO_SCRIPTS, simulateDemoScripts } from '../../adapters/simulator/demo-scripts.ts';
import { DEMO_VM_SETTINGS, demoWorld, startSimulator, withVmSources } from '../../adapters/simulator/index.ts';
import { openShells } from '../../adapters/simulator/shell/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { openStore } from '../../adapters/store/index.ts';
import { createWeb } from '../../adapters/web/index.ts';
import { assembleBot, connectClusters, loadCommands } from '../app.ts';
import { type Config, configSchema } from '../config/schema.ts';
import { wantedAllowances } from '../config/wanted-allowances.ts';
import { GIB } from '../core/basics/byte-units.ts';
import { MINUTE } from '../core/basics/time-units.ts';
import type { Chat } from '../core/chat/chat.ts';
import { systemClock } from '../core/clock.ts';
import { type Log, makeLog } from '../core/log.ts';
import { GUEST_RULES, NODE_RULES } from '../core/site/house-rules.ts';
import { saveBackupNights } from '../incidents/backup-nights.ts';
import { connectSsh } from './connect-ssh.ts';
import { demoGuide } from './demo-guide.ts';
import { demoPanel } from './demo-panel.ts';
import { howToSetUp } from './how-to-call.ts';
import { type OptionValues, readPortOption, readPveOption } from './option-values.ts';
import { print } from './print.ts';
import { exitOnBrokenStore, stopOnSignal } from './start.ts';

/** Runs `bascule demo`. `bascule start` uses nothing of this file. */
export async function runDemo(options: OptionValues): Promise<void> {
  const port = readPortOption(options.port, '--port');
  const { shells, stop, url } = await startDemo({ port, pve: readPveOption(options.pve) });
  stopOnSignal(makeLog('warn'), stop);
  print(`Bascule demo: ${url}`);
  print(`A shell on one of its nodes: bash --rcfile ${join(shells, 'ovh3')}`);
  print(`For your own cluster: ${howToSetUp()}`);
}

const { timeZone: zone } = Intl.DateTimeFormat().resolvedOptions();

export interface DemoOptions {
  readonly port?: number;
  readonly pve?: '8.4' | '9.2' | '9.3';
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

/**
 * The demo has a team of four, with ids of the web chat. Nina has keys on GitHub too, but her account is not
 * linked yet.
 */
const DEMO_PEOPLE = [
  { id: 'alice', name: 'Alice', roles: ['admin'], about: 'admin', github: 'alice' },
  { id: 'oscar', name: 'Oscar', roles: ['operator'], about: 'operator', github: 'oscar' },
  { id: 'nina', name: 'Nina', roles: ['operator'], about: 'operator' },
  { id: 'vera', name: 'Vera', roles: ['viewer'], about: 'viewer, can only read' },
] as const;

/** Starts the real bot against a simulated cluster, with a web chat instead of Slack and Discord. */
export async function startDemo(options: DemoOptions = {}) {
  const log = options.log ?? makeLog('warn');
  const simulator = await startDemoCluster(options);
  const store = await openStore({ file: ':memory:' });
  const web = createWeb({
    host: '127.0.0.1',
    port: options.port ?? 0,
    people: DEMO_PEOPLE.map(({ id, name, about }) => ({ id, name, about })),
    channels: [{ id: 'ops', name: 'ops', about: 'Cluster demo' }],
    panel: demoPanel(simulator),
    guide: demoGuide(simulator, store),
    log,
    draw: openPictures(),
  });
  const shells = await openShells(simulator);
  const hookSecret = randomBytes(16).toString('hex');
  const config = demoConfig(simulator, hookSecret, options.otherChats);
  simulator.allowOnNodes(wantedAllowances(config, 'demo'));
  simulator.allowVms('200-299');
  simulator.allowMount({ name: 'photos', source: '/tank/photos', path: '/srv/photos', readOnly: false, shared: false });
  const staging = simulator.world.guest(200);
  if (staging) {
    staging.config.agent = '1';
    addPbsBackups(simulator.world, staging);
  }
  simulateDemoScripts(simulator.world);
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world) - MINUTE);
  await saveBackupNights(store, 'demo', pastBackupNights(simulator.world, zone));
  const bot = assembleBot({
    config,
    commands: await loadCommands(config),
    chats: [web, ...(options.otherChats?.chats ?? [])],
    store,
    clusters: connectClusters(config, systemClock, log),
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
      await simulator.close();
    },
  };
}

type Simulator = Awaited<ReturnType<typeof startSimulator>>;

/** `disk move` needs a storage to move to. */
function withSecondPool(world: ReturnType<typeof demoWorld>): typeof world {
  const total = 4000 * GIB;
  return {
    ...world,
    storages: [...world.storages, { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'], total }],
  };
}

export async function startDemoCluster(options: DemoOptions): Promise<Simulator> {
  const simulator = await startSimulator({
    pve: options.pve ?? '9.2',
    world: withSecondPool(withVmSources(demoWorld(options.pve ?? '9.2'))),
    taskMs: options.taskMs ?? 1200,
    unreachableMs: 300,
    // HA runs in real time, because how long a node was unreachable tells a failover from a move.
    speed: options.speed ?? 1,
    ssh: { programSha256: nodeProgramSha256() },
    github: true,
    pbs: true,
    past: true,
    systems: true,
  });
  // Replication that is due at the start would otherwise count as late for the first minute.
  simulator.replicationRound();
  return simulator;
}

export function demoConfig(simulator: Simulator, hookSecret: string, others?: OtherChats): Config {
  return configSchema.parse({
    ...others?.settings,
    hooks: { port: 0 },
    clusters: { demo: { ...demoClusterSettings(simulator, hookSecret), ...others?.cluster } },
    scripts: DEMO_SCRIPTS,
    github: { apiUrl: simulator.github.apiUrl },
    // Somebody who removes a key in the demo should not wait an hour.
    automations: { 'key-drift': { schedule: '* * * * *' }, 'queued-grants': { schedule: '* * * * *' } },
    people: Object.fromEntries(
      DEMO_PEOPLE.map(({ id, name, roles, ...more }) => [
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
    sites: { Roubaix: ['ovh1', 'ovh2'], Strasbourg: ['ovh3', 'ovh4'] },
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
    systems: {
      services: [
        { guests: [104], units: ['mongod'] },
        { guests: [101], units: ['nginx'] },
      ],
    },
    shell: { user: simulator.sshUser, key: simulator.sshKey, nodes: Object.fromEntries(sshHosts) },
    house: {
      ct: { replicateTo: ['ovh3', 'ovh1'] },
      vm: DEMO_VM_SETTINGS,
      rules: Object.fromEntries([...GUEST_RULES, ...NODE_RULES].map((rule) => [rule, true])),
      scripts: { base: join(import.meta.dirname, '../../adapters/simulator/demo-setup.sh') },
      units: [
        { guests: [101, 103], restart: ['nginx'], log: ['nginx'] },
        { guests: [102], restart: ['query'], log: ['query'] },
        { guests: [104], restart: ['mongod'], log: ['mongod'] },
      ],
      // In the simulator, every name below example.org leads to this address.
      proxy: {
        vmid: 101,
        template: join(import.meta.dirname, '../../adapters/simulator/demo-site.conf'),
        templates: { password: join(import.meta.dirname, '../../adapters/simulator/demo-site-password.conf') },
        upstreams: ['10.1.0.0/24'],
        addresses: ['203.0.113.10'],
      },
      ssh: { jump: { node: 'ovh1', host: 'ovh1.example.org' } },
      snapshots: [{ tags: ['db'], keep: { hourly: '36h', daily: '5d' } }],
    },
  };
}
