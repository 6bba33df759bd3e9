import { isIP } from 'node:net';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { readCaCertificate } from '../../config/file-permissions.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { fail, unlessFailed } from '../../core/failure.ts';
import { describeUntriedPve } from '../../core/pve/versions.ts';
import { type DoctorFinding, withRemedy } from '../../core/site/doctor-finding.ts';
import { describeBalancedAddress, hostnameOf } from '../../core/site/setup-gaps.ts';
import { countOf } from '../../core/text/format.ts';
import { examineClocks } from '../../health/clocks.ts';
import { endReadonly } from './changes.ts';
import {
  addAddress,
  type ClusterIdentity,
  type DiscoveredCluster,
  discoverCluster,
  readClusterIdentity,
  verifyTypedAddress,
} from './discover-cluster.ts';
import { type ClusterInDraft, readDraftClusters, withDraftCluster } from './habits/index.ts';
import {
  askForAddress,
  askForProxmoxToken,
  clustersInDraft,
  confirmCertificate,
  freeName,
  hasCluster,
  offerToMakeToken,
  tokenVariableFor,
  typableName,
} from './proxmox-questions.ts';
import { askHowMuchBotMayDo } from './scope.ts';
import type { ConfigDraft, InitRun, InitStep, Prompter } from './types.ts';
import { keepScriptsOnTheirCluster, takeUsualSettings } from './usual-settings.ts';
import { findUnlistedStorages, offerBackupRights, type UnlistedStorages } from './widen-reading-token.ts';

/**
 * This step asks for one address, its certificate and a token, and learns the rest from the cluster. It adds the first
 * cluster, and later each one that the config lacks.
 */
export const clusterStep = (run: InitRun): InitStep => ({
  name: 'proxmox',
  heading: 'Proxmox',
  isDone: (draft) => hasCluster(draft) && run.flags['pve-address'] === undefined,
  async run(prompter, draft) {
    const url = await askForAddress(prompter);
    const configured = readDraftClusters(run.file, draft);
    const atAddress = configured.find((cluster) => hasOneOf(cluster, [url]));
    if (atAddress) return keepCluster(prompter, atAddress, run);
    const moved = await findMovedCluster(configured, url, run);
    if (moved) {
      const trust = moved.entry.fingerprints ? await confirmCertificate(prompter, url, 'pve') : {};
      refuseIfBalanced(url, await findBalancedAt(url, trust, moved));
      return keepCluster(prompter, moved, run, { url, trust });
    }
    const changes = await askHowMuchBotMayDo(prompter, run.flags);
    const made = await offerToMakeToken(prompter, { url, changes }, run);
    // A fingerprint that somebody has named must hold, whatever the node says.
    const ownFingerprint = run.flags.fingerprint === undefined ? made?.fingerprint : undefined;
    const trust = await confirmCertificate(prompter, url, 'pve', ownFingerprint);
    let seen: FirstLook | undefined;
    const token = await askForProxmoxToken(prompter, { url, trust, changes, made }, async (connection) => {
      seen = await lookAtCluster(connection, url, trust, changes);
    });
    if (!seen) throw new Error('a token was taken without a look at the nodes');
    refuseIfBalanced(url, seen.balanced);
    const same = await findSameCluster(configured, seen);
    if (same) return keepCluster(prompter, same, run, { url, trust });
    const name = await chooseName(prompter, draft, seen.found.name, run);
    Object.assign(run.meant, { name, isNew: true });
    writeCluster(prompter, draft, { name, token, changes, found: seen.found });
    run.rootScripts?.rememberLogin(url, ['clusters', name]);
    describeCluster(prompter, name, seen);
    takeUsualSettings(prompter, draft, name, run.flags);
    draft.save();
    const asRoot = made && run.rootScripts && { rootScripts: run.rootScripts, url };
    if (seen.unlisted) await offerBackupRights(prompter, seen.unlisted, asRoot);
  },
});

interface FirstLook {
  readonly balanced: ReadonlyMap<string, readonly string[]>;
  readonly found: DiscoveredCluster;
  readonly identity: ClusterIdentity | undefined;
  readonly untried: string | undefined;
  readonly unlisted: UnlistedStorages | undefined;
  readonly clocks: readonly DoctorFinding[];
}

async function lookAtCluster(
  connection: ClusterConnection,
  url: string,
  trust: TlsTrust,
  changes: boolean,
): Promise<FirstLook> {
  return {
    balanced: await connection.balancedAddresses('all'),
    found: await discoverCluster(connection, url, trust),
    identity: await readClusterIdentity(connection),
    untried: describeUntriedPve(await connection.reader().version()),
    unlisted: changes ? undefined : await findUnlistedStorages(connection),
    // Clocks that cannot be read now are checked again by doctor, which says why.
    clocks: await examineClocks(connection.reader()).catch(() => []),
  };
}

function refuseIfBalanced(url: string, balanced: FirstLook['balanced']): void {
  const nodes = balanced.get(url);
  if (!nodes) return;
  fail('bad-input', {
    what: 'The address was not added',
    why: describeBalancedAddress(url, nodes),
    next: 'run init again with the address of one node, or with a floating address that leads to one node at a time',
  });
}

/** Behind a proxy, the same address leads to another network. */
const hasOneOf = ({ entry }: ClusterInDraft, urls: readonly string[]): boolean =>
  !entry.viaProxy && entry.urls.some((url) => urls.includes(new URL(url).origin));

/**
 * Recognises a cluster that is already in the config, even at another address, or it would post each alert twice.
 * Each is asked with its own token only.
 */
async function findSameCluster(configured: readonly ClusterInDraft[], { found, identity }: FirstLook) {
  const atAddress = configured.find((cluster) => hasOneOf(cluster, found.urls));
  if (atAddress || identity?.authority === undefined) return atAddress;
  const { name, authority, nodes } = identity;
  const isSame = async (cluster: ClusterInDraft): Promise<boolean> => {
    const { ca } = cluster.entry;
    // A cluster that is known by another authority is not asked, so that a silent site delays nothing.
    if (ca !== undefined && isClusterAuthority(ca) && readCaCertificate(ca).trim() !== authority.trim()) return false;
    const other = await unlessFailed(() => withDraftCluster(cluster, readClusterIdentity));
    if (!other) return ca !== undefined && readCaCertificate(ca).trim() === authority.trim();
    return other.authority === authority && other.name === name && other.nodes.some((node) => nodes.includes(node));
  };
  const matches = await Promise.all(configured.map(isSame));
  return configured[matches.indexOf(true)];
}

/**
 * A cluster that answers at none of its addresses needs no new token at its new one. It is recognised by its own CA. With
 * fingerprints, `--cluster` must name it.
 */
async function findMovedCluster(configured: readonly ClusterInDraft[], url: string, { flags }: InitRun) {
  for (const cluster of configured.filter(({ name }) => name === (flags.cluster?.toLowerCase() ?? name))) {
    const isMeant = flags.cluster !== undefined || isClusterAuthority(cluster.entry.ca ?? '');
    if (!isMeant || typeof (await verifyTypedAddress(url, cluster.entry)) === 'string') continue;
    const answer = await unlessFailed(() => withDraftCluster(cluster, (connection) => connection.observe('/version')));
    if (answer?.status === 0) return cluster;
  }
  return undefined;
}

function findBalancedAt(url: string, { fingerprints }: TlsTrust, cluster: ClusterInDraft) {
  const entry = { ...cluster.entry, urls: [url], ...(fingerprints && { fingerprints: [...fingerprints] }) };
  return withDraftCluster({ ...cluster, entry }, (connection) => connection.balancedAddresses('all'));
}

const isClusterAuthority = (path: string): boolean => /pve-root-ca[^/\\]*$/.test(path);

/** The other options are then for this cluster, so that a script can be run again. */
async function keepCluster(
  prompter: Prompter,
  cluster: ClusterInDraft,
  run: InitRun,
  typed?: { url: string; trust: TlsTrust },
) {
  const { name } = cluster;
  const { flags, usedFlags, meant } = run;
  if (flags.cluster !== undefined && flags.cluster.toLowerCase() !== name)
    fail('conflict', {
      what: 'Nothing was added',
      why: `--cluster ${flags.cluster}: this address leads to cluster ${name}, which the config has already`,
      next: `check the address, or write --cluster ${name}`,
    });
  Object.assign(meant, { name, isNew: false });
  // The token served only to recognise the cluster.
  usedFlags.delete('pve-token-file');
  prompter.say(`This is cluster ${name}, which the config has already. It is not added again.`);
  const found = typed && (await verifyTypedAddress(typed.url, cluster.entry, typed.trust.fingerprints?.[0]));
  if (typeof found === 'string') prompter.say(`The address was not added. ${found}`);
  else if (found) addAddress(prompter, cluster, found);
  if (flags['backup-rights']) await offerBackupRights(prompter, await withDraftCluster(cluster, findUnlistedStorages));
}

/** Many hosts are called pve. Stored data goes by the name, so none is made up without a person. */
async function chooseName(prompter: Prompter, draft: ConfigDraft, inProxmox: string, run: InitRun): Promise<string> {
  const taken = clustersInDraft(draft).map(({ name }) => name);
  const own = typableName(inProxmox) || 'home';
  if (run.flags.cluster === undefined && !taken.includes(own)) return own;
  return prompter.text({
    name: 'cluster',
    asks: taken.includes(own) ? `Another cluster is called ${own} already. Name for this one` : 'Name for this cluster',
    example: freeName(own, taken),
    async check(text) {
      if (taken.includes(text)) return `The config has another cluster called ${text}. Choose another name.`;
      if (text === 'all') return 'In commands, all stands for every cluster. Choose another name.';
      if (/^[a-z0-9][a-z0-9-]{0,31}$/.test(text)) return undefined;
      return 'A name has at most 32 lower-case letters, digits and dashes.';
    },
  });
}

interface NewCluster {
  readonly name: string;
  readonly token: string;
  readonly changes: boolean;
  readonly found: DiscoveredCluster;
}

function writeCluster(prompter: Prompter, draft: ConfigDraft, { name, token, changes, found }: NewCluster): void {
  const { ca, certificateNames, fingerprints } = found.trust;
  const settings: Record<string, unknown> = {
    urls: found.urls,
    token: draft.secret(tokenVariableFor(name, draft), token),
  };
  if (ca) settings['ca'] = draft.file(hasCluster(draft) ? `pve-root-ca-${name}.pem` : 'pve-root-ca.pem', ca);
  if (fingerprints) settings['fingerprints'] = fingerprints;
  if (certificateNames) settings['certificateNames'] = certificateNames;
  if (found.zone) settings['zone'] = found.zone;
  if (!changes) settings['readonly'] = true;
  keepScriptsOnTheirCluster(prompter, draft);
  draft.set(['clusters', name], settings);
  if (changes) endReadonly(draft, name);
  draft.save();
}

function describeCluster(prompter: Prompter, name: string, { found, untried, clocks }: FirstLook): void {
  prompter.say(`Connected to cluster ${name} through ${countOf(found.urls.length, 'node')}.`);
  if (untried) prompter.say(`${untried}.`);
  for (const problem of found.skippedNodes) prompter.say(problem);
  for (const finding of clocks)
    if (finding.state === 'wrong') prompter.say(`\nWrong ${finding.about}: ${withRemedy(finding)}`);
  if (found.trust.fingerprints)
    prompter.say(
      'It knows them by the fingerprints of their certificates. After a renewal, bascule init shows the new one and takes it.',
    );
  const names = found.urls.map(hostnameOf).filter((host) => !isIP(host));
  if (names.length > 0 && !found.trust.ca && !found.trust.fingerprints)
    prompter.say(`It looks up ${names.join(', ')}. If your DNS server is a guest, add each name to /etc/hosts here.`);
}
