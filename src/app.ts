import { Settings } from 'luxon';
import { openGithub } from '../adapters/github/index.ts';
import { hasKeyFile, openKeyFile } from '../adapters/key-files/index.ts';
import { connectProxmox } from '../adapters/proxmox/index.ts';
import { connectPbs } from '../adapters/proxmox/pbs.ts';
import { probeAddress } from '../adapters/sites/index.ts';
import { openEnrolments } from '../adapters/store/enrolments.ts';
import type { AuditSealerFactory } from '../adapters/store/index.ts';
import { selftestChannelOver } from '../adapters/store/selftest-channel.ts';
import { SecondFactors } from '../adapters/totp/index.ts';
import { checks } from '../handlers/checks/index.ts';
import { checkSurvival } from '../handlers/ha/survival/check-survival.ts';
import { commands, schedules } from '../handlers/index.ts';
import { sharedOptions } from '../handlers/options/index.ts';
import { translateShellHabit } from '../handlers/shell-habits.ts';
import { vocabulary } from '../handlers/vocabulary/index.ts';
import { type ConfiguredNames, loadPolicies, type PolicyOptions, rolesUnderPolicies } from '../policies/index.ts';
import { Bot, type BotParts } from './bot.ts';
import type { BasicParts } from './config/basic-parts.ts';
import { readCaCertificate } from './config/file-permissions.ts';
import { readDefaults } from './config/load-site-files.ts';
import type { ClusterConfig, Config } from './config/schema.ts';
import { readSiteScripts } from './config/site-scripts.ts';
import type { PbsConnection } from './core/backups/pbs.ts';
import { pbsAddressOf } from './core/backups/pbs-address.ts';
import type { Clock } from './core/clock.ts';
import type { ClusterConnection } from './core/cluster/cluster.ts';
import type { Command } from './core/commands/command.ts';
import type { Schedule } from './core/commands/schedule.ts';
import type { Log } from './core/log.ts';
import type { SshConnection } from './core/node-program/nodes.ts';
import { githubLoginSetting } from './core/people/github.ts';
import type { PolicyJudge } from './core/people/policy.ts';
import { SCRIPT_LIST_COMMAND, SCRIPT_OUTPUT_COMMAND, scriptAsCommand } from './core/site/site-scripts.ts';
import { createAuditSealer } from './core/store/audit-chain.ts';
import { readJsonSetting } from './core/store/json-setting.ts';
import type { KubernetesConnection } from './core/systems/kubernetes.ts';
import { withKnownBackups } from './monitoring/known-backups/index.ts';

/** Builds the bot out of config, adapters, handlers and policies. Nothing is started here. */

// The bot writes English. To find the language of the machine, luxon would load megabytes of calendars.
Settings.defaultLocale = 'en-US';

/** The commands of the bot, and those of the site's own scripts. Nothing of these is loaded for a site without any. */
export async function loadCommands(config: Pick<Config, 'clusters' | 'scripts'>): Promise<readonly Command[]> {
  const setups = Object.values(config.clusters).flatMap(({ house }) => Object.keys(house.scripts));
  if (Object.keys(config.scripts).length + setups.length === 0) return commands;
  const { commandsOfScripts } = await import('../handlers/script/declared/commands.ts');
  return [...commands, ...commandsOfScripts(readSiteScripts(config))];
}

type PolicySettings = Pick<Config, 'policy' | 'roles'> & Partial<Pick<Config, 'scripts'>>;

/** What the policies need to know of each command. No script is read for it. */
export function commandsForPolicies({
  scripts = {},
}: PolicySettings): readonly Pick<Command, 'name' | 'action' | 'risk'>[] {
  const declared = Object.entries(scripts).map(([name, { risk }]) => scriptAsCommand(name, risk));
  if (declared.length === 0) return commands;
  return [...commands, ...declared, SCRIPT_LIST_COMMAND, SCRIPT_OUTPUT_COMMAND];
}

/** Loads the policies for the actions of all commands. Throws Failed when one does not validate. */
export function loadJudge(config: PolicySettings, log?: Log): PolicyJudge {
  return loadPolicies(policyOptions(config), log);
}

/** An entry `requester` under `roles` means something else where one of the site's policies names that role. */
export const withRolesUnderPolicies = (config: Config): Config => ({
  ...config,
  roles: rolesUnderPolicies({ ...policyOptions(config), roles: config.roles }),
});

export function policyOptions(config: PolicySettings): PolicyOptions {
  return {
    preset: config.policy.preset,
    roles: config.roles,
    actions: commandsForPolicies(config).map(({ action, risk }) => ({ action, risk })),
    siteDir: config.policy.directory || undefined,
  };
}

/** The names that exist, so that a policy that mentions another one gets a remark. */
export const namesKnownToPolicies = ({ clusters, people }: Pick<Config, 'clusters' | 'people'>): ConfiguredNames => ({
  Cluster: Object.keys(clusters),
  Person: Object.keys(people),
  Automation: schedules.map(({ name }) => name),
});

export function connectClusters(
  config: Pick<Config, 'clusters'>,
  clock: Clock,
  log: Log,
  connect = connectProxmox,
): ClusterConnection[] {
  return Object.entries(config.clusters).map(([name, entry]) =>
    connect({
      name,
      urls: entry.urls,
      token: entry.token,
      tls: tlsOptions(entry),
      clock,
      onEvent: (event) => log.debug({ cluster: name, ...event }, 'proxmox'),
    }),
  );
}

export function connectBackupServers(config: Config, clock: Clock): PbsConnection[] {
  return Object.entries(config.pbs).map(([name, entry]) =>
    connectPbs({ name, url: entry.url, token: entry.token, tls: tlsOptions(entry), clock }),
  );
}

export function tlsOptions({ ca, certificateNames, fingerprints, viaProxy }: ClusterConfig | Config['pbs'][string]) {
  return { ca: ca ? readCaCertificate(ca) : undefined, certificateNames, fingerprints, viaProxy };
}

/** The adapter is loaded at the first read. A CA that cannot be read throws Failed at once. */
export function lazyKubernetesConnection(
  entry: NonNullable<ClusterConfig['systems']['kubernetes']>,
): KubernetesConnection {
  const options = { ...entry, ca: entry.ca && readCaCertificate(entry.ca) };
  let opened: Promise<KubernetesConnection> | undefined;
  return {
    async read(topic) {
      opened ??= import('../adapters/kubernetes/index.ts').then(({ connectKubernetes }) => connectKubernetes(options));
      return (await opened).read(topic);
    },
    close: async () => (await opened)?.close(),
  };
}

/** Opens no file or database yet. The bot and a terminal may both use the second factors at once. */
export function openSecondFactors({ keys, store }: Pick<Config, 'keys' | 'store'>): SecondFactors {
  const adviceIfLost =
    'if it is lost: run bascule enrol PERSON --remove for everybody in bascule enrol --list, then enrol them again';
  return new SecondFactors({
    enrolments: openEnrolments(store),
    key: (used) => openKeyFile(keys, 'factor', used, adviceIfLost),
  });
}

/** Seals the audit with the key in the folder `keys`, which is created there at the first start. */
export function auditSealer(keys: string): AuditSealerFactory {
  const adviceIfLost =
    'if it is lost: bascule audit rotate makes a new one, but nobody can check the old seals any more';
  return (used) => {
    const fresh = !hasKeyFile(keys, 'audit');
    return { ...createAuditSealer(openKeyFile(keys, 'audit', used, adviceIfLost)), fresh };
  };
}

export interface AssemblyParts extends Pick<BotParts, 'monitorsItself' | 'examineDisk'>, BasicParts {
  readonly clusters: readonly ClusterConnection[];
  /** Without it, no node is asked anything over SSH. */
  readonly ssh?: readonly SshConnection[];
  /** They come from `loadCommands`. Without them the bot has only its own, and none of the site's scripts. */
  readonly commands?: readonly Command[];
  /** By default all schedules run. Tests pass their own. */
  readonly schedules?: readonly Schedule[];
  readonly pbs?: readonly PbsConnection[];
  readonly polls?: 'always' | 'by hand';
  /** The clock for GitHub's timeouts, by default `clock`. Tests pass one, since their own clocks run fast. */
  readonly wires?: Clock;
}

function connectGithub({ config, store, clock, log, wires }: AssemblyParts) {
  const timeoutClock = wires ?? clock;
  return openGithub({
    ...config.github,
    ca: config.github.ca && readCaCertificate(config.github.ca),
    clock: { now: () => clock.now(), wait: (ms, signal) => timeoutClock.wait(ms, signal) },
    remember: {
      read: (login) => readJsonSetting(store, githubLoginSetting(login)),
      write: (login, entry) => store.saveSetting(githubLoginSetting(login), JSON.stringify(entry)),
    },
    log: (event) => log[event.level]({ github: event }, event.says),
  });
}

function kubernetesByCluster({ clusters }: Config): ReadonlyMap<string, KubernetesConnection> {
  const connections = new Map<string, KubernetesConnection>();
  for (const [name, { systems }] of Object.entries(clusters))
    if (systems.kubernetes) connections.set(name, lazyKubernetesConnection(systems.kubernetes));
  return connections;
}

function clustersWithKnownBackups({ config, clusters, pbs = [], ssh = [], clock }: AssemblyParts): ClusterConnection[] {
  const servers = pbs.flatMap((connection) => {
    const entry = config.pbs[connection.name];
    return entry ? [{ ...pbsAddressOf(entry), connection }] : [];
  });
  return clusters.map((connection) => {
    const nodes = ssh.find(({ cluster }) => cluster === connection.name)?.reader;
    return withKnownBackups(connection, { servers, nodes, clock });
  });
}

/** Builds the bot with all its commands and policies. It is not started yet. */
export function assembleBot(parts: AssemblyParts): Bot {
  const { config, store } = parts;
  const github = connectGithub(parts);
  for (const { name, gate } of parts.clusters) {
    const nodes = parts.ssh?.find(({ cluster }) => cluster === name)?.reader;
    gate?.attach({ store, nodes, log: parts.log, isShared: Boolean(config.spread) });
  }
  return new Bot({
    ...parts,
    config: withRolesUnderPolicies(config),
    clusters: clustersWithKnownBackups(parts),
    ssh: parts.ssh ?? [],
    kubernetes: kubernetesByCluster(config),
    askAddress: probeAddress,
    wished: selftestChannelOver(config.store, store).readRequest,
    readmissions: selftestChannelOver(config.store, store, 'readmit').readRequest,
    github,
    factors: openSecondFactors(config),
    defaults: readDefaults(config),
    judge: loadJudge(config, parts.log),
    commands: parts.commands ?? commands,
    checks,
    checkSurvival,
    schedules: parts.schedules ?? schedules,
    sharedOptions,
    aliases: translateShellHabit,
    vocabulary,
  });
}
