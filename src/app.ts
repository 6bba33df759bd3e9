import { Settings } from 'luxon';
import { Agent, getGlobalDispatcher, setGlobalDispatcher } from 'undici';
import { openGithub } from '../adapters/github/index.ts';
import { hasKey, openKey } from '../adapters/key-files/index.ts';
import { connectProxmox } from '../adapters/proxmox/index.ts';
import { connectPbs } from '../adapters/proxmox/pbs.ts';
import { askAddress } from '../adapters/sites/index.ts';
import { openEnrolments } from '../adapters/store/enrolments.ts';
import type { SealerOf } from '../adapters/store/index.ts';
import { lineOver } from '../adapters/store/terminal.ts';
import { SecondFactors } from '../adapters/totp/index.ts';
import { aliases } from '../handlers/aliases.ts';
import { checks } from '../handlers/checks/index.ts';
import { automations, commands } from '../handlers/index.ts';
import { sharedOptions } from '../handlers/parts/options.ts';
import { type Known, loadPolicies, type PolicyOptions } from '../policies/index.ts';
import { roleTable } from './access/people.ts';
import { Bot } from './bot.ts';
import { readDefaults } from './config/defaults.ts';
import type { ClusterConfig, Config } from './config/schema.ts';
import { readAuthority } from './config/secret-files.ts';
import { sealer } from './core/audit-chain.ts';
import type { Chat } from './core/chat.ts';
import type { Clock } from './core/clock.ts';
import type { ClusterConnection } from './core/cluster.ts';
import type { KubernetesConnection } from './core/kubernetes.ts';
import type { Log } from './core/log.ts';
import type { SshConnection } from './core/nodes.ts';
import type { PbsConnection } from './core/pbs.ts';
import type { Judge } from './core/policy.ts';
import type { Schedule } from './core/schedule.ts';
import type { Store } from './core/store.ts';

/** Builds the bot out of config, adapters, handlers and policies; starts nothing. */

// The bot writes English. To find the language of the machine, luxon would load megabytes of calendars.
Settings.defaultLocale = 'en-US';
// HTTP/1.1, as with Node's own dispatcher. Where that one came first it stays: it may know a proxy.
if (getGlobalDispatcher() instanceof Agent) setGlobalDispatcher(new Agent({ allowH2: false }));

/** Policies for the registry's actions; throws Failed when one does not validate. */
export function judgeFor(config: Pick<Config, 'policy' | 'roles'>): Judge {
  return loadPolicies(policyOptions(config));
}

export function policyOptions(config: Pick<Config, 'policy' | 'roles'>): PolicyOptions {
  return {
    preset: config.policy.preset,
    roles: roleTable(config as Config),
    actions: commands.map(({ action, risk }) => ({ action, risk })),
    ...(config.policy.directory ? { siteDir: config.policy.directory } : {}),
  };
}

/** For remarks about names in policies that nothing has. */
export const knownNames = ({ clusters, people }: Pick<Config, 'clusters' | 'people'>): Known => ({
  Cluster: Object.keys(clusters),
  Person: Object.keys(people),
  Automation: automations.map(({ name }) => name),
});

export function connectClusters(config: Config, clock: Clock, log: Log): ClusterConnection[] {
  return Object.entries(config.clusters).map(([name, entry]) =>
    connectProxmox({
      name,
      urls: entry.urls,
      token: entry.token,
      tls: {
        ...(entry.fingerprints ? { fingerprints: entry.fingerprints } : {}),
        ...(entry.ca ? { ca: readAuthority(entry.ca) } : {}),
      },
      clock,
      onEvent: (event) => log.debug({ cluster: name, ...event }, 'proxmox'),
    }),
  );
}

export function connectBackupServers(config: Config, clock: Clock): PbsConnection[] {
  return Object.entries(config.pbs).map(([name, { url, token, fingerprints, ca }]) =>
    connectPbs({
      name,
      url,
      token,
      tls: { ...(fingerprints ? { fingerprints } : {}), ...(ca ? { ca: readAuthority(ca) } : {}) },
      clock,
    }),
  );
}

/** Its adapter is loaded at the first question; a CA that cannot be read throws Failed at once. */
export function kubernetesOf(entry: NonNullable<ClusterConfig['systems']['kubernetes']>): KubernetesConnection {
  const options = { ...entry, ca: entry.ca && readAuthority(entry.ca) };
  let opened: Promise<KubernetesConnection> | undefined;
  return {
    async read(topic) {
      opened ??= import('../adapters/kubernetes/index.ts').then(({ connectKubernetes }) => connectKubernetes(options));
      return (await opened).read(topic);
    },
    close: async () => (await opened)?.close(),
  };
}

/** Opens nothing yet; the bot and a terminal may both have it. */
export function openFactors({ keys, store }: Pick<Config, 'keys' | 'store'>): SecondFactors {
  const lost =
    'if it is lost: run bascule enrol PERSON --remove for everybody in bascule enrol --list, then enrol them again';
  return new SecondFactors({ enrolments: openEnrolments(store), key: (used) => openKey(keys, 'factor', used, lost) });
}

/** With the key in that folder, made there at the first start. */
export function auditSealer(keys: string): SealerOf {
  const lost = 'if it is lost: bascule audit rotate makes a new one, but nobody can check the old seals any more';
  return (used) => {
    const fresh = !hasKey(keys, 'audit');
    return { ...sealer(openKey(keys, 'audit', used, lost)), fresh };
  };
}

export interface OpenParts {
  readonly config: Config;
  readonly chats: readonly Chat[];
  readonly store: Store;
  readonly clusters: readonly ClusterConnection[];
  /** None: nothing is asked of any node over SSH. */
  readonly ssh?: readonly SshConnection[];
  /** All there are, unless told (tests). */
  readonly automations?: readonly Schedule[];
  readonly clock: Clock;
  readonly pbs?: readonly PbsConnection[];
  readonly polls?: 'always' | 'by hand';
  /** Rules how long GitHub may take; `clock` unless told (tests, whose clocks hurry). */
  readonly wires?: Clock;
  readonly log: Log;
  readonly onBroken: (error: unknown) => void;
}

/** The bot with all its commands and policies, not started yet. */
export function assemble(parts: OpenParts): Bot {
  const { config, store, clock, log, wires = clock } = parts;
  const github = openGithub({
    ...config.github,
    ...(config.github.ca ? { ca: readAuthority(config.github.ca) } : {}),
    clock: { now: () => clock.now(), wait: (ms, signal) => wires.wait(ms, signal) },
    remember: {
      async read(login) {
        const kept = await store.setting(`github/${login}`);
        return kept === undefined ? undefined : JSON.parse(kept);
      },
      write: (login, what) => store.saveSetting(`github/${login}`, JSON.stringify(what)),
    },
    log: (event) => log[event.level]({ github: event }, event.says),
  });
  return new Bot({
    ...parts,
    ssh: parts.ssh ?? [],
    kubernetes: new Map(
      Object.entries(config.clusters).flatMap(([name, { systems }]) =>
        systems.kubernetes ? [[name, kubernetesOf(systems.kubernetes)]] : [],
      ),
    ),
    askAddress,
    wished: lineOver(config.store, store).wished,
    github,
    factors: openFactors(config),
    defaults: readDefaults(config),
    judge: judgeFor(parts.config),
    commands,
    checks,
    automations: parts.automations ?? automations,
    sharedOptions,
    aliases,
  });
}
