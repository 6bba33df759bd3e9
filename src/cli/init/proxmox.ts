import { type CommandWithPrivileges, findLackingPrivileges } from '../../../adapters/proxmox/command-privileges.ts';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import { pveSetupScript } from '../../../adapters/proxmox/setup-block.ts';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { commands } from '../../../handlers/index.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster.ts';
import type { DoctorFinding } from '../../core/doctor-finding.ts';
import { Failed } from '../../core/failure.ts';
import { withoutReplicationPrivileges, withPrivilegesOfSite } from '../../core/operations/privileges.ts';
import { describeUntriedPve, UPGRADE_PVE, whyPveIsTooOld } from '../../core/pve/versions.ts';
import { countOf } from '../../core/text/format.ts';
import type { VmRules } from '../../core/vm-rules.ts';
import { withRoot } from '../../messages/command-prefix.ts';
import { examineClocks } from '../clocks.ts';
import { findUnlistedStorages, offerBackupRights, type UnlistedStorages } from './backup-rights.ts';
import { type DiscoveredCluster, discoverCluster } from './discover-cluster.ts';
import { readPastedToken } from './pasted-token.ts';
import { fetchServerCertificate, parseProxmoxAddress, sameFingerprint, whyNotProxmox } from './proxmox-server.ts';
import type { ConfigDraft, InitStep, Prompter } from './types.ts';

/** This step asks for one address, its certificate and a token, and learns the rest from the cluster. */
export const proxmoxStep: InitStep = {
  name: 'proxmox',
  heading: 'Proxmox',
  isDone: (draft) => clustersInDraft(draft).some(({ entry }) => entry['token'] !== undefined),
  async run(prompter, draft) {
    const url = await askForAddress(prompter);
    const trust = await confirmCertificate(prompter, url);
    const changes = await prompter.confirm({
      name: 'changes',
      asks: 'May the bot also change things, with approvals in chat? You can allow it later: bascule init --changes',
      initial: false,
    });
    let found: DiscoveredCluster | undefined;
    let unlisted: UnlistedStorages | undefined;
    let untried: string | undefined;
    let clocks: readonly DoctorFinding[] = [];
    const token = await askForProxmoxToken(prompter, { url, trust, changes }, async (connection) => {
      found = await discoverCluster(connection, url, trust);
      untried = describeUntriedPve(await connection.reader().version());
      if (!changes) unlisted = await findUnlistedStorages(connection);
      // Clocks that cannot be read now are checked again by doctor, which says why.
      clocks = await examineClocks(connection.reader()).catch(() => []);
    });
    if (!found) throw new Error('a token was taken without a look at the nodes');
    const name = freeName(found.name, draft);
    const { ca, fingerprints } = found.trust;
    const settings: Record<string, unknown> = {
      urls: found.urls,
      token: draft.secret(tokenVariableFor(name, draft), token),
    };
    if (ca) settings['ca'] = draft.file('pve-root-ca.pem', ca);
    if (fingerprints) settings['fingerprints'] = fingerprints;
    if (found.zone) settings['zone'] = found.zone;
    if (!changes) settings['readonly'] = true;
    draft.set(['clusters', name], settings);
    draft.save();
    prompter.say(`Connected to cluster ${name} through ${countOf(found.urls.length, 'node')}.`);
    if (untried) prompter.say(`${untried}.`);
    for (const problem of found.skippedNodes) prompter.say(problem);
    for (const { about, state, says, remedy } of clocks)
      if (state === 'wrong') prompter.say(`\nWrong ${about}: ${says}. Next: ${remedy ?? 'run bascule doctor'}`);
    if (fingerprints)
      prompter.say(
        'It knows them by the fingerprints of their certificates. After a renewal, bascule init shows the new one and takes it.',
      );
    if (unlisted) await offerBackupRights(prompter, unlisted);
  },
};

export const clustersInDraft = (draft: ConfigDraft): readonly { name: string; entry: Record<string, unknown> }[] =>
  Object.entries((draft.get(['clusters']) ?? {}) as Record<string, Record<string, unknown> | null>).map(
    ([name, entry]) => ({ name, entry: entry ?? {} }),
  );

/** Asks until something answers there, and gives its base URL. */
async function askForAddress(prompter: Prompter): Promise<string> {
  const typed = await prompter.text({
    name: 'pve-address',
    asks: 'Address of any Proxmox node',
    example: '192.0.2.11',
    check: async (text) => {
      try {
        const url = parseProxmoxAddress(text);
        const { fingerprint } = await fetchServerCertificate(url);
        return await whyNotProxmox(url, { fingerprints: [fingerprint] });
      } catch (error) {
        return explainInitError(error);
      }
    },
  });
  return parseProxmoxAddress(typed);
}

/** No secret goes there before somebody has compared the certificate. */
async function confirmCertificate(prompter: Prompter, url: string): Promise<TlsTrust> {
  const { fingerprint, isKnown } = await fetchServerCertificate(url);
  if (isKnown) return {};
  await prompter.text({
    name: 'fingerprint',
    remember: fingerprint,
    asks: 'Does the node print the same? Type yes, or paste what it prints',
    help: `
The certificate of ${url} is one that only your cluster knows, as usual:

  ${fingerprint}

Compare it, so that nobody between here and there can read the token. Type this on the node:

  openssl s_client -connect localhost:8006 </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`,
    check: async (text, isFlag) => {
      // It may have changed while somebody went to the node.
      const now = await fetchServerCertificate(url);
      if (now.fingerprint !== fingerprint)
        return `The certificate has changed since the question: now it is ${now.fingerprint}. If nobody renewed it just now, somebody may be in between. Stop with Ctrl-C and find out.`;
      if (!isFlag && /^y(es)?$/i.test(text)) return undefined;
      if (!isFlag && /^no?$/i.test(text))
        return 'Then another machine answers at this address. Type back, and then the right one.';
      if (sameFingerprint(text, fingerprint)) return undefined;
      return `This is not the certificate of ${url}, which has ${fingerprint}. Nothing was sent there.`;
    },
  });
  return { fingerprints: [fingerprint] };
}

export interface WantedToken {
  readonly url: string;
  readonly trust: TlsTrust;
  readonly changes: boolean;
  readonly replicates?: boolean;
  /** The block gives what these need. By default they are all commands, without replication on a single node. */
  readonly needs?: readonly CommandWithPrivileges[];
  /** The site's `house.vm`, whose images and templates need more. */
  readonly vm?: VmRules;
}

/**
 * Asks the person to make a token and paste it. `inspect` reads the cluster with it; if it throws, the question
 * is asked again.
 */
export async function askForProxmoxToken(
  prompter: Prompter,
  wanted: WantedToken,
  inspect: (connection: ClusterConnection) => Promise<void> = async () => undefined,
): Promise<string> {
  const { url, trust, changes, replicates = false } = wanted;
  const needs: readonly CommandWithPrivileges[] = wanted.needs ?? commands;
  const changingCommands = changes ? needs.map((command) => withPrivilegesOfSite(command, wanted.vm)) : [];
  const onSingleNode = wanted.needs ? undefined : changingCommands.map(withoutReplicationPrivileges);
  let token: string | undefined;
  await prompter.secret({
    name: 'pve-token',
    asks: 'Paste the last line that it prints',
    help: `
Paste this into a root shell of any node. ${describeSetupScript(changes)}

${pveSetupScript(changingCommands, replicates, onSingleNode)}
`,
    check: async (text) => {
      const read = readPastedToken(text);
      if ('problem' in read) return read.problem;
      const connection = connectProxmox({
        name: 'new',
        urls: [url],
        token: read.token,
        tls: trust,
        clock: systemClock,
      });
      try {
        const problem = await privilegeProblem(connection, changes, replicates);
        if (problem) return problem;
        await inspect(connection);
        token = read.token;
        return undefined;
      } catch (error) {
        return explainInitError(error);
      } finally {
        await connection.close();
      }
    },
  });
  if (token === undefined) throw new Error('a token was taken without a look at it');
  return token;
}

function describeSetupScript(allowsChanges: boolean): string {
  if (allowsChanges)
    return 'It makes a user and a token. Anybody with that token can create, change and destroy every guest, delete backups and switch nodes off, but not change users or rights:';
  return 'It makes a user and a token that can read settings, state and task logs. It can change and delete nothing:';
}

/** Says what this token should be able to do and cannot. Rights that are missing on purpose are left to `doctor`. */
export async function privilegeProblem(connection: ClusterConnection, changes: boolean, replicates: boolean) {
  const reader = connection.reader();
  const version = await reader.version();
  const tooOld = whyPveIsTooOld(version);
  if (tooOld) return `${tooOld}: ${UPGRADE_PVE}.`;
  const permissions = await reader.permissions();
  if (permissions.size === 0)
    return 'This token has no rights. Paste the whole block into the root shell again, then its last line.';
  const canOnlyRead =
    changes &&
    findLackingPrivileges(permissions, commands, version.major, replicates).some(
      ({ privilege }) => privilege === 'VM.PowerMgmt',
    );
  if (!canOnlyRead) return undefined;
  return 'This token can only read. Paste the line of the block above, which makes a new one.';
}

/** Says in two sentences what went wrong and what to do. */
export function explainInitError(error: unknown): string {
  if (!(error instanceof Failed)) return (error as Error).message;
  const { why, next } = error.failure;
  let sentence = `${why.charAt(0).toUpperCase()}${why.slice(1)}`;
  if (!/[.!?]$/.test(why)) sentence += '.';
  return `${sentence} Next: ${withRoot(next, '')}`;
}

/** Makes a cluster name that people can type. One that is taken gets a number. */
function freeName(name: string, draft: ConfigDraft): string {
  const clean =
    name
      .toLowerCase()
      .replaceAll(/[^a-z0-9-]+/g, '-')
      .replace(/^-+/, '')
      .slice(0, 28) || 'home';
  const taken = new Set(clustersInDraft(draft).map((cluster) => cluster.name));
  const names = [clean, ...Array.from(taken, (_, n) => `${clean}-${n + 2}`)];
  return names.find((candidate) => !taken.has(candidate)) ?? clean;
}

/** The first cluster has PVE_TOKEN, as in the manual. */
export function tokenVariableFor(name: string, draft: ConfigDraft): string {
  const isTaken = clustersInDraft(draft).some(({ entry }) => String(entry['token']).includes('PVE_TOKEN}'));
  return isTaken ? `PVE_TOKEN_${name.toUpperCase().replaceAll('-', '_')}` : 'PVE_TOKEN';
}
