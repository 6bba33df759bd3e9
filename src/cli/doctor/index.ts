import { schedules } from '../../../handlers/index.ts';
import { describePolicySources, lintPolicies } from '../../../policies/index.ts';
import { connectBackupServers, namesKnownToPolicies, policyOptions, withRolesUnderPolicies } from '../../app.ts';
import { type ConfigWithRemarks, readConfigWithRemarks } from '../../config/read.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import { isKeyIgnored } from '../../core/alerts/alert-keys.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection, ClusterReader, PveVersion } from '../../core/cluster/cluster.ts';
import { describeVoteCount, isSingleNode } from '../../core/cluster/membership.ts';
import { Failed, plainFailure } from '../../core/failure.ts';
import { hasOwnRequester } from '../../core/people/roles.ts';
import { hasPrivilegeOnPath } from '../../core/pve/token-privileges.ts';
import { describeUntriedPve, UPGRADE_PVE, whyPveIsTooOld } from '../../core/pve/versions.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { findMonitoringGaps, rightsTableFrom } from '../../core/site/monitoring-rights.ts';
import { findSetupGaps, SETUP_KEYS, surveyAddresses } from '../../core/site/setup-gaps.ts';
import { examineClocks } from '../../health/clocks.ts';
import { examineClusterToken, examinePbsToken, USER_LISTS } from '../../health/tokens-and-certificates.ts';
import { assertSchedulesExist } from '../../schedules/schedules.ts';
import { print } from '../print.ts';
import { obstaclesToStart } from '../start.ts';
import { renewalFindings } from './certificates.ts';
import { chatChecks } from './chats.ts';
import { containerNetworkFindings } from './container-network.ts';
import { departureFindings } from './departed-people.ts';
import { hostNameFindings } from './docker.ts';
import { externalCephChecks } from './external-ceph.ts';
import { guestAgentFindings } from './guest-agents.ts';
import { installationChecks } from './installation.ts';
import { kubernetesChecks } from './kubernetes.ts';
import { leftoverRightsFindings } from './leftover-rights.ts';
import { monitoringGapFindings, pbsRightsFindings } from './monitoring-rights.ts';
import { copyHostChecks, nodeChecks } from './nodes.ts';
import { otherTokenFindings, replacedSecretsCheck } from './old-secrets.ts';
import { ownNodeFindings } from './own-node.ts';
import { networkChecks } from './proxy-and-cas.ts';
import { backupFileFindings, readingTokenFindings } from './reading-token.ts';
import {
  briefReport,
  type DoctorCheck,
  type DoctorReport,
  failedFinding,
  okFinding,
  runDoctorChecks,
} from './run-and-print.ts';
import { siteChecks } from './sites.ts';
import { storeAndKeyChecks } from './store.ts';
import { systemdChecks } from './systemd.ts';
import { privilegeFindings } from './token-rights.ts';
import { offCommandFindings } from './unavailable-commands.ts';
import { vnetFindings } from './vnets.ts';
import { webhookChecks } from './webhooks.ts';
import { withCluster, withNodes, withReader } from './with-cluster.ts';

/** Runs `bascule doctor`, and resolves with its exit code. */
export async function printDoctor(file: string, listsAll = false): Promise<number> {
  // Most commands of a read-only bot are off on purpose, and their remedies would bury the warnings.
  const brief = briefReport({ foldsOff: isReadOnlyBot(file) });
  const isWell = await runDoctor(file, listsAll ? print : brief.report);
  brief.finish();
  return isWell ? 0 : 1;
}

function isReadOnlyBot(file: string): boolean {
  try {
    const { config } = readConfigWithRemarks(file);
    return config.readonly || Object.values(config.clusters).every(({ readonly }) => readonly);
  } catch (error) {
    // The first check reports what is wrong with the config.
    if (error instanceof Failed) return false;
    throw error;
  }
}

/** Reports a line for each thing the bot relies on. Resolves false when one is wrong. */
export async function runDoctor(
  file: string,
  report: DoctorReport,
  { withInstallation = true } = {},
): Promise<boolean> {
  let read: ConfigWithRemarks;
  try {
    read = readConfigWithRemarks(file);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { why, next } = plainFailure(error.failure);
    return runDoctorChecks(
      [{ about: 'config', look: async () => why.split('\n').map((says) => failedFinding('config', says, next)) }],
      report,
    );
  }
  const { config, remarks } = read;
  const checks: DoctorCheck[] = [
    {
      about: 'config',
      look: async () => [
        okFinding('config', `${file} is valid, and other accounts cannot read its secrets`),
        ...remarks.map((says): DoctorFinding => ({ about: 'config', state: 'warning', says })),
      ],
    },
    { about: 'config', look: async () => startObstacleFindings(config) },
    { about: 'policies', look: async () => policyFindings(config) },
    ...storeAndKeyChecks(config),
    ...systemdChecks(file, config),
    ...(withInstallation ? installationChecks(file, config) : []),
    ...networkChecks(config),
    ...Object.entries(config.clusters).flatMap(([name, entry]) => [
      ...entry.urls.map((url) => addressCheck(name, url, entry, config)),
      clusterCheck(name, entry, config),
      ...nodeChecks(name, entry, config),
      ...copyHostChecks(name, entry),
      ...kubernetesChecks(name, entry),
      ...externalCephChecks(name, entry, config),
      ...siteChecks(name, entry, config),
    ]),
    ...Object.entries(config.pbs).map(([name, server]) => pbsCheck(name, server, config)),
    ...chatChecks(config),
    { about: 'people', look: () => departureFindings(config) },
    { about: 'host name', look: async () => hostNameFindings() },
    ...webhookChecks(config),
    replacedSecretsCheck(file),
  ];
  return runDoctorChecks(checks, report);
}

/** Lists the faults of a valid config that still keep the bot from starting. */
function startObstacleFindings(config: Config): DoctorFinding[] {
  assertSchedulesExist(config, schedules);
  return obstaclesToStart(config).map(({ why, next }) => failedFinding('config', why, next));
}

function policyFindings(config: Config): DoctorFinding[] {
  const remarks = lintPolicies(policyOptions(config), namesKnownToPolicies(config));
  const { sources, skipped } = describePolicySources(policyOptions(config));
  const isNobodyListed = Object.keys(config.people).length === 0 && Object.keys(config.roles).length === 0;
  const findings = [
    okFinding('policies', `the policies are valid, ${sources}`),
    ...skipped,
    ...remarks.map(
      ({ file, line, policy, says }): DoctorFinding => ({
        about: `policy ${policy}`,
        state: 'warning',
        says,
        remedy: `${file}:${line}`,
      }),
    ),
  ];
  if (hasOwnRequester(withRolesUnderPolicies(config).roles))
    findings.push({
      about: 'roles',
      state: 'warning',
      says: 'the config defines its own role requester, which keeps its meaning and has no rights of the built-in one',
      remedy: 'to use the built-in role, rename yours. A chat group gets it through a role with includes: [requester]',
    });
  if (isNobodyListed)
    findings.push({
      about: 'people',
      state: 'warning',
      says: 'nobody is listed, so nobody may use the bot',
      remedy: 'add yourself under people: with the id that whoami shows in the chat',
    });
  return findings;
}

/** Each address is checked by itself: in a cluster that answers, one node may have been out of reach for months. */
const addressCheck = (name: string, url: string, entry: ClusterConfig, config: Config): DoctorCheck => ({
  about: `${name}: ${url}`,
  look: () =>
    withReader({ ...config, clusters: { [name]: { ...entry, urls: [url] } } }, async (reader) => [
      versionFinding(`${name}: ${url}`, await reader.version()),
    ]),
});

function versionFinding(about: string, version: PveVersion): DoctorFinding {
  const tooOld = whyPveIsTooOld(version);
  if (tooOld) return { about, state: 'wrong', says: tooOld, remedy: UPGRADE_PVE };
  const untried = describeUntriedPve(version);
  if (untried)
    return { about, state: 'warning', says: untried, remedy: 'bascule selftest tries the main changes on it' };
  return okFinding(about, `Proxmox VE ${version.text}, certificate as expected`);
}

const clusterCheck = (name: string, entry: ClusterConfig, config: Config): DoctorCheck => ({
  about: `${name}: API`,
  look: () =>
    withCluster({ ...config, clusters: { [name]: entry } }, async (connection) => [
      ...(await clusterFindings(name, entry, config, connection.reader())),
      ...(await renewalFindings(name, entry, connection)),
      ...(await backupFileFindings(connection, entry.shell !== undefined)),
      ...(await setupFindings(connection, { ...entry, readonly: config.readonly || entry.readonly })),
      ...ifExpiring(await examineClusterToken(connection, entry.token)),
      ...otherTokenFindings(`${name}: other tokens`, 'pve', entry.token, await connection.observe(USER_LISTS.pve)),
      ...(await leftoverRightsFindings(`${name}: old rights`, connection.reader())),
      ...(config.deadMan ? [] : await ownNodeFindings(`${name}: heartbeat`, connection.reader())),
      ...(await (entry.shell
        ? withNodes(name, entry.shell, (nodes) => offCommandFindings(config, connection, nodes))
        : offCommandFindings(config, connection))),
    ]),
});

async function setupFindings(connection: ClusterConnection, entry: ClusterConfig): Promise<DoctorFinding[]> {
  const survey = await surveyAddresses(connection);
  const gaps = await findSetupGaps(connection, survey, entry);
  const unasked = survey.withoutAddress.map(({ name }) => name).join(', ');
  const notes = unasked && gaps.length === 0 ? [{ key: SETUP_KEYS.addresses, says: `no address for ${unasked}` }] : [];
  const about = `${connection.name}: set-up`;
  const isOutageGap = gaps.length > 0;
  return [...gaps, ...notes].flatMap(({ key, says }) => {
    const remedy = `run bascule init, or add ${key} to systems.ignore if this is intended`;
    return isKeyIgnored(key, entry.systems.ignore)
      ? []
      : { about, state: isOutageGap ? 'warning' : 'ok', says, remedy, isOutageGap };
  });
}

/** Most tokens never expire, and one with few rights cannot read its date. */
const ifExpiring = (finding: DoctorFinding): DoctorFinding[] => (finding.alert ? [finding] : []);

async function clusterFindings(name: string, entry: ClusterConfig, config: Config, reader: ClusterReader) {
  const [version, members, permissions] = await Promise.all([
    reader.version(),
    reader.membership(),
    reader.permissions(),
  ]);
  // The check of each address has said so, and advice about rights would name some that do not exist there.
  if (whyPveIsTooOld(version)) return [];
  const readonly = config.readonly || entry.readonly;
  let vnets: DoctorFinding[] = [];
  if (!readonly && permissions.size > 0) vnets = await vnetFindings(`${name}: token`, entry.token, reader);
  const commandFindings = privilegeFindings(name, entry, permissions, version.major, readonly, isSingleNode(members));
  const findings = [quorumFinding(name, members), ...commandFindings, ...vnets];
  findings.push(...readingTokenFindings(`${name}: token`, entry.token, permissions, readonly));
  if (!readonly && hasPrivilegeOnPath(permissions, '/vms', 'VM.Allocate'))
    findings.push(...(await containerNetworkFindings(`${name}: new containers`, entry.house.ct, reader)));
  if (permissions.size > 0) {
    const gaps = findMonitoringGaps('pve', rightsTableFrom(permissions), entry.token);
    findings.push(...monitoringGapFindings(`${name}: token`, gaps));
    findings.push(...(await guestAgentFindings(`${name}: token`, entry, permissions, version.major, reader)));
  }
  for (const finding of await examineClocks(reader)) findings.push({ ...finding, about: `${name}: ${finding.about}` });
  return findings;
}

function quorumFinding(cluster: string, members: Awaited<ReturnType<ClusterReader['membership']>>): DoctorFinding {
  if (isSingleNode(members)) return okFinding(`${cluster}: nodes`, `one node, ${members.asked}`);
  const about = `${cluster}: quorum`;
  if (members.quorate) return okFinding(about, describeVoteCount(members));
  return failedFinding(
    about,
    'NO quorum: nothing can be changed',
    'type quorum in the chat to see which nodes are missing',
  );
}

const pbsCheck = (name: string, server: Config['pbs'][string], config: Config): DoctorCheck => ({
  about: `PBS ${name}`,
  async look() {
    const [connection] = connectBackupServers({ ...config, pbs: { [name]: server } }, systemClock);
    if (!connection) throw new Error(`there is no connection to PBS ${name}`);
    try {
      const failedAnswer = (await connection.observe()).find(({ status }) => status !== 200);
      if (!failedAnswer)
        return [
          ...(await pbsRightsFindings(connection, server.token)),
          ...(await renewalFindings(`PBS ${name}`, { ...server, urls: [server.url] })),
          ...ifExpiring(await examinePbsToken(connection, server)),
          ...otherTokenFindings(
            `PBS ${name}: other tokens`,
            'pbs',
            server.token,
            await connection.read(USER_LISTS.pbs),
          ),
        ];
      const says = `${failedAnswer.endpoint}: ${failedAnswer.error ?? `HTTP ${failedAnswer.status}`}`;
      if (failedAnswer.status === 401)
        return [failedFinding(`PBS ${name}`, says, `enter a new token: bascule init --replace pbs.${name}.token`)];
      if (failedAnswer.status === 403)
        return [failedFinding(`PBS ${name}`, says, 'give its token the role Audit on /')];
      const remedy =
        'check its url: and, for its self-signed certificate, fingerprints: or ca: (bascule init takes a changed one)';
      return [failedFinding(`PBS ${name}`, says, remedy)];
    } finally {
      await connection.close();
    }
  },
});
