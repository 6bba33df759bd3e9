import { isOnRequest, lacks } from '../../../adapters/proxmox/command-privileges.ts';
import { grantLine } from '../../../adapters/proxmox/missing-privileges.ts';
import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { examineNode } from '../../../adapters/ssh/doctor.ts';
import { automations, commands } from '../../../handlers/index.ts';
import { lintPolicies } from '../../../policies/index.ts';
import { connectBackupServers, knownNames, policyOptions } from '../../app.ts';
import { type ConfigRead, examineConfig } from '../../config/read.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterReader } from '../../core/cluster.ts';
import { Failed } from '../../core/failure.ts';
import type { Finding } from '../../core/finding.ts';
import { makeLog } from '../../core/log.ts';
import { doorsOf, webhooksUrl } from '../../monitoring/webhooks.ts';
import { checkNames } from '../../schedules/schedules.ts';
import { examineClocks } from '../clocks.ts';
import { sshOf } from '../connect-ssh.ts';
import { certificateOf } from '../init/proxmox-server.ts';
import { missing } from '../start.ts';
import { chatChecks } from './chats.ts';
import { type Check, examine, fine, wrong } from './check.ts';
import { withCluster, withNodes } from './connections.ts';
import { externalCephChecks } from './external-ceph.ts';
import { agentFindings } from './guest-agents.ts';
import { kubernetesChecks } from './kubernetes.ts';
import { siteChecks } from './sites.ts';
import { keptChecks } from './store.ts';
import { vnetFindings } from './vnets.ts';
import { volumeFindings } from './volumes.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** `bascule doctor`: everything the bot relies on, one line each. Resolves false when something is wrong. */
export async function doctor(file: string, tell: (line: string) => void = print): Promise<boolean> {
  let read: ConfigRead;
  try {
    read = examineConfig(file);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { why, next } = error.failure;
    return examine(
      [{ about: 'config', look: async () => why.split('\n').map((says) => wrong('config', says, next)) }],
      tell,
    );
  }
  const { config, remarks } = read;
  const checks: Check[] = [
    {
      about: 'config',
      look: async () => [
        fine('config', `${file} is valid, and other accounts cannot read its secrets`),
        ...remarks.map((says): Finding => ({ about: 'config', state: 'warning', says })),
      ],
    },
    { about: 'config', look: async () => whatStartRefuses(config) },
    { about: 'policies', look: async () => policies(config) },
    ...keptChecks(config),
    ...Object.entries(config.clusters).flatMap(([name, entry]) => [
      ...entry.urls.map((url) => addressCheck(name, url, config)),
      clusterCheck(name, entry, config),
      ...nodeChecks(name, entry, config),
      ...copyHostChecks(name, entry),
      ...kubernetesChecks(name, entry),
      ...externalCephChecks(name, entry, config),
      ...siteChecks(name, entry, config),
    ]),
    ...Object.keys(config.pbs).map((name) => pbsCheck(name, config)),
    ...chatChecks(config),
    ...webhookChecks(config),
  ];
  return examine(checks, tell);
}

/** Faults of a valid config that still keep the bot from starting. */
function whatStartRefuses(config: Config): Finding[] {
  checkNames(config, automations);
  return missing(config).map(({ why, next }) => wrong('config', why, next));
}

function policies(config: Config): Finding[] {
  const remarks = lintPolicies(policyOptions(config), knownNames(config));
  const { preset, directory } = config.policy;
  const nobody = Object.keys(config.people).length === 0 && Object.keys(config.roles).length === 0;
  return [
    fine('policies', `the policies are valid, preset ${preset}${directory ? ` and ${directory}` : ''}`),
    ...remarks.map(
      ({ file, line, policy, says }): Finding => ({
        about: `policy ${policy}`,
        state: 'warning',
        says,
        remedy: `${file}:${line}`,
      }),
    ),
    ...(nobody
      ? [
          {
            about: 'people',
            state: 'warning',
            says: 'nobody is listed, so nobody may use the bot',
            remedy: 'add yourself under people: with the id that whoami shows in the chat',
          } as const,
        ]
      : []),
  ];
}

/** Every address by itself: behind a cluster that answers, one node may have been out of reach for months. */
const addressCheck = (name: string, url: string, config: Config): Check => ({
  about: `${name}: ${url}`,
  look: () =>
    withView({ ...config, clusters: { [name]: { ...config.clusters[name]!, urls: [url] } } }, async (reader) => [
      fine(`${name}: ${url}`, `Proxmox VE ${(await reader.version()).text}, certificate as expected`),
      ...(await renewals(name, url, config.clusters[name]!)),
    ]),
});

/** Proxmox renews a certificate two weeks before its end, and one of ACME 30 days before it (PVE 9.2, source). */
const SOON = 60 * 24 * 3_600_000;

/** A fingerprint in the config is wrong from the next renewal on, and the bot no longer asks that node. */
async function renewals(name: string, url: string, { ca, fingerprints }: ClusterConfig): Promise<Finding[]> {
  if (!fingerprints || ca) return [];
  const { until } = await certificateOf(url);
  if (until - systemClock.now() > SOON) return [];
  return [
    {
      about: `${name}: ${url}`,
      state: 'warning',
      says: `its certificate ends on ${new Date(until).toISOString().slice(0, 10)} and is renewed before. Then its fingerprint is another one, and the bot no longer asks this node`,
      remedy:
        'copy /etc/pve/pve-root-ca.pem of any node beside the config, and write ca: pve-root-ca.pem instead of fingerprints:',
    },
  ];
}

const clusterCheck = (name: string, entry: ClusterConfig, config: Config): Check => ({
  about: `${name}: API`,
  look: () =>
    withView({ ...config, clusters: { [name]: entry } }, (reader) => clusterFindings(name, entry, config, reader)),
});

const withView = (config: Config, look: (reader: ClusterReader) => Promise<Finding[]>): Promise<Finding[]> =>
  withCluster(config, (connection) => look(connection.reader()));

async function clusterFindings(name: string, entry: ClusterConfig, config: Config, reader: ClusterReader) {
  const [version, members, held] = await Promise.all([reader.version(), reader.membership(), reader.permissions()]);
  const readonly = config.readonly || entry.readonly;
  const vnets = readonly || held.size === 0 ? [] : await vnetFindings(`${name}: token`, entry.token, reader);
  // With a vnet that it may not use, it is not true that the token has the rights for all commands.
  const ofCommands = rights(name, entry, held, version.major, readonly).filter(
    ({ state }) => state !== 'ok' || vnets.length === 0,
  );
  return [
    members.quorate
      ? fine(`${name}: quorum`, `${members.present} of ${members.expected} votes, ${members.needed} needed`)
      : wrong(
          `${name}: quorum`,
          'NO quorum: nothing can be changed',
          'type quorum in the chat to see which nodes are missing',
        ),
    ...ofCommands,
    ...vnets,
    ...(held.size === 0 ? [] : await agentFindings(`${name}: token`, entry, held, version.major, reader)),
    ...(await examineClocks(reader)).map((found) => ({ ...found, about: `${name}: ${found.about}` })),
  ];
}

/** A right that is missing may be missing on purpose: a warning, unless the token has none at all. */
function rights(
  name: string,
  { house, token }: ClusterConfig,
  held: ReadonlyMap<string, ReadonlySet<string>>,
  major: number,
  readonly: boolean,
): Finding[] {
  const about = `${name}: token`;
  if (held.size === 0) return [wrong(about, 'it has no rights', 'run what bascule setup pve prints')];
  const wanted = commands.filter((command) => !isOnRequest(command) && (command.risk === 'read' || !readonly));
  const missing = lacks(held, wanted, major, house.ct.replicateTo.length > 0);
  if (missing.length === 0)
    return [fine(about, `it has the rights for all ${wanted.length} ${readonly ? 'read-only commands' : 'commands'}`)];
  return missing.map(({ path, privilege, commands, without = 'will fail or show less' }) => ({
    about,
    state: 'warning',
    says: `no ${privilege} on ${path}: ${commands.join(', ')} ${without}`,
    // What a reader may lack are the rights to see backups, and those are not to be given on every storage.
    remedy: readonly
      ? 'type the lines for backups that bascule setup pve prints'
      : grantLine(path, [privilege], token, held),
  }));
}

function nodeChecks(cluster: string, entry: ClusterConfig, config: Config): Check[] {
  const { shell, house } = entry;
  if (!shell) {
    const says =
      'not configured: no SSH access for people, older files, recovery of guests, or changes of HA and backup jobs. The rest works';
    return [{ about: `${cluster}: nodes over SSH`, look: async () => [fine(`${cluster}: nodes over SSH`, says)] }];
  }
  return Object.keys(shell.nodes).map((node) => ({
    about: `node ${node}: login`,
    async look() {
      const opened = sshOf(shell, systemClock, makeLog('silent'));
      try {
        const jump = house.ssh.jump?.node === node ? { jump: house.ssh.jump.account } : {};
        const found = await examineNode(node, opened, { account: shell.user, sudo: house.ssh.sudo, ...jump });
        const nodes = connectNodes(cluster, opened, systemClock).reader;
        const alone = { ...config, clusters: { [cluster]: entry } };
        return [...found, ...(await withView(alone, (reader) => volumeFindings(node, reader, nodes)))];
      } finally {
        await opened.close();
      }
    },
  }));
}

/** Such a machine is asked one question, so nothing else of its set-up matters. */
function copyHostChecks(cluster: string, { shell }: ClusterConfig): Check[] {
  if (!shell) return [];
  return Object.keys(shell.copyHosts ?? {}).map((host) => ({
    about: `copies on ${host}`,
    look: () =>
      withNodes(cluster, shell, async (reader) => {
        const about = `copies on ${host}`;
        const { copies } = await reader.systemFacts(host, { copies: {} });
        if (copies?.state === 'ok') return [fine(about, 'its snapshots can be read')];
        const remedy = 'check ZFS there, and run what `bascule setup node --script` prints, as root';
        return [{ about, state: 'warning', says: copies?.why ?? 'it gave no answer', remedy }];
      }),
  }));
}

const pbsCheck = (name: string, config: Config): Check => ({
  about: `PBS ${name}`,
  async look() {
    const [connection] = connectBackupServers({ ...config, pbs: { [name]: config.pbs[name]! } }, systemClock);
    try {
      const broken = (await connection!.look()).find(({ status }) => status !== 200);
      if (!broken) return [fine(`PBS ${name}`, 'its tasks and datastores can be read')];
      const says = `${broken.endpoint}: ${broken.error ?? `HTTP ${broken.status}`}`;
      const remedy =
        broken.status === 401 || broken.status === 403
          ? 'give its token the role Audit on /'
          : 'check its url: and, for its self-signed certificate, fingerprints: or ca:';
      return [wrong(`PBS ${name}`, says, remedy)];
    } finally {
      await connection?.close();
    }
  },
});

/** The way a node's webhook takes, and back. A GET is answered only to who has the secret, and does nothing. */
function webhookChecks(config: Config): Check[] {
  const { hooks } = config;
  if (!hooks) return [];
  const base = webhooksUrl({ ...hooks, host: { '0.0.0.0': '127.0.0.1', '::': '::1' }[hooks.host] ?? hooks.host });
  return [...doorsOf(config)].map(([path, { secret }]) => ({
    about: `webhook ${path}`,
    async look() {
      const about = `webhook ${path}`;
      if (secret === undefined)
        return [
          {
            about,
            state: 'warning',
            says: 'its webhooks are refused: it has no hookSecret',
            remedy: 'bascule setup pve shows how to set one',
          },
        ];
      try {
        const { status } = await fetch(`${base}${path}`, {
          headers: { authorization: `Bearer ${secret}` },
          signal: AbortSignal.timeout(5000),
          redirect: 'manual',
        });
        if (status === 405) return [fine(about, `${base} reaches the bot, and the secret is right`)];
        const says = `${base} answered ${status}`;
        return [wrong(about, says, 'check that the bot runs with this config, and that your proxy forwards /hooks/')];
      } catch {
        const says = `${base} does not answer`;
        return [{ about, state: 'unknown', says, remedy: 'start the bot, then run bascule doctor again' }];
      }
    },
  }));
}
