import { type CommandWithPrivileges, findLackingPrivileges } from '../../../adapters/proxmox/command-privileges.ts';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import { pveSetupScript } from '../../../adapters/proxmox/setup-block.ts';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { commands } from '../../../handlers/index.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { Failed, plainFailure } from '../../core/failure.ts';
import { withoutReplicationPrivileges, withPrivilegesOfSite } from '../../core/operations/privileges.ts';
import { UPGRADE_PVE, whyPveIsTooOld } from '../../core/pve/versions.ts';
import { explainMonitoringGap, findMonitoringGaps, rightsTableFrom } from '../../core/site/monitoring-rights.ts';
import type { VmRules } from '../../core/site/vm-rules.ts';
import { withRoot } from '../../core/text/card-text.ts';
import { readPastedToken } from './pasted-token.ts';
import { fetchServerCertificate, namesFingerprint, parseProxmoxAddress, whyNotProxmox } from './probe-address.ts';
import { hostOfUrl } from './root-scripts.ts';
import type { ConfigDraft, InitRun, Prompter } from './types.ts';

/** This file has the questions about a Proxmox server: its address, its certificate and a token. */

export const clustersInDraft = (draft: ConfigDraft): readonly { name: string; entry: Record<string, unknown> }[] =>
  Object.entries((draft.get(['clusters']) ?? {}) as Record<string, Record<string, unknown> | null>).map(
    ([name, entry]) => ({ name, entry: entry ?? {} }),
  );

export const hasCluster = (draft: ConfigDraft): boolean =>
  clustersInDraft(draft).some(({ entry }) => entry['token'] !== undefined);

/** Asks until something answers there, and gives its base URL. */
export async function askForAddress(prompter: Prompter): Promise<string> {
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

const CERTIFICATE_QUESTIONS = {
  pve: { name: 'fingerprint', machine: 'node', knownTo: 'your cluster', port: 8006 },
  pbs: { name: 'pbs-fingerprint', machine: 'server', knownTo: 'that server', port: 8007 },
} as const;

export const printedFingerprintIn = (printed: string): string | undefined =>
  /^sha256 Fingerprint=(\S+)$/im.exec(printed)?.[1];

export const printFingerprintLine = (port: number): string =>
  `openssl s_client -connect localhost:${port} </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`;

/**
 * No secret goes there before the certificate was compared: by a person, or with `ownFingerprint`, which the machine
 * has printed over the admin's own login.
 */
export async function confirmCertificate(
  prompter: Prompter,
  url: string,
  product: 'pve' | 'pbs',
  ownFingerprint?: string,
): Promise<TlsTrust> {
  const { name, machine, knownTo, port } = CERTIFICATE_QUESTIONS[product];
  const { fingerprint, isKnown } = await fetchServerCertificate(url);
  if (isKnown) return {};
  if (ownFingerprint !== undefined) {
    if (namesFingerprint(ownFingerprint, fingerprint)) {
      prompter.say(`The ${machine} has confirmed its certificate over your login.`);
      return { fingerprints: [fingerprint] };
    }
    prompter.say(
      `\nCAUTION: the ${machine} itself prints another certificate than ${url} shows. Unless a proxy of yours is in front of it, somebody may be in between.`,
    );
  }
  await prompter.text({
    name,
    remember: fingerprint,
    asks: `Does the ${machine} print the same? Type yes, or paste what it prints`,
    help: `
The certificate of ${url} is one that only ${knownTo} knows, as usual:

  ${fingerprint}

Compare it, so that nobody between here and there can read the token. Type this on the ${machine}:

  ${printFingerprintLine(port)}`,
    check: async (text, isFlag) => {
      // It may have changed while somebody went to the node.
      const now = await fetchServerCertificate(url);
      if (now.fingerprint !== fingerprint)
        return `The certificate has changed since the question: now it is ${now.fingerprint}. If nobody renewed it just now, somebody may be in between. Stop with Ctrl-C and find out.`;
      if (!isFlag && /^y(es)?$/i.test(text)) return undefined;
      if (!isFlag && /^no?$/i.test(text))
        return 'Then another machine answers at this address. Type back, and then the right one.';
      if (namesFingerprint(text, fingerprint)) return undefined;
      return `This is not the certificate of ${url}, which has ${fingerprint}. Nothing was sent there.`;
    },
  });
  return { fingerprints: [fingerprint] };
}

export interface WantedToken {
  readonly url: string;
  readonly changes: boolean;
  readonly replicates?: boolean;
  /** The block gives what these need. By default they are all commands, without replication on a single node. */
  readonly needs?: readonly CommandWithPrivileges[];
  /** The site's `house.vm`, whose images and templates need more. */
  readonly vm?: VmRules;
}

export function tokenScriptFor(wanted: WantedToken): string {
  const needs: readonly CommandWithPrivileges[] = wanted.needs ?? commands;
  const changingCommands = wanted.changes ? needs.map((command) => withPrivilegesOfSite(command, wanted.vm)) : [];
  const onSingleNode = wanted.needs ? undefined : changingCommands.map(withoutReplicationPrivileges);
  return pveSetupScript(changingCommands, wanted.replicates, onSingleNode);
}

/** The script has printed this over the admin's own login. */
export interface MadeToken {
  readonly printed: string;
  readonly fingerprint: string | undefined;
}

/** Resolves undefined if the person brings the token: by pasting it, or in a file. */
export async function offerToMakeToken(
  prompter: Prompter,
  wanted: WantedToken,
  { rootScripts, flags }: Pick<InitRun, 'rootScripts' | 'flags'>,
): Promise<MadeToken | undefined> {
  if (!rootScripts || flags['pve-token-file'] !== undefined) return undefined;
  const script = `${printFingerprintLine(CERTIFICATE_QUESTIONS.pve.port)}\n${tokenScriptFor(wanted)}`;
  const { answer, printed } = await rootScripts.offer(prompter, {
    name: 'make-token',
    help: `\nThe bot needs the following script to run on one node. ${describeSetupScript(wanted.changes)}\n\n${script}`,
    script: `${script}\n`,
    hosts: hostOfUrl(wanted.url),
    printsSecret: true,
  });
  if (answer !== 'yes') return undefined;
  return { printed, fingerprint: printedFingerprintIn(printed) };
}

/**
 * Takes the token that was made, or asks the person to make one and paste it. `inspect` reads the cluster with it; if
 * it throws, the question is asked again.
 */
export async function askForProxmoxToken(
  prompter: Prompter,
  wanted: WantedToken & { readonly trust: TlsTrust; readonly made: MadeToken | undefined },
  inspect: (connection: ClusterConnection) => Promise<void> = async () => undefined,
): Promise<string> {
  const { url, trust, changes, made, replicates = false } = wanted;
  let token: string | undefined;
  const check = async (text: string) => {
    const read = readPastedToken(text);
    if ('problem' in read) return read.problem;
    const connection = connectProxmox({ name: 'new', urls: [url], token: read.token, tls: trust, clock: systemClock });
    try {
      const problem = await privilegeProblem(connection, changes, replicates);
      if (problem) return problem;
      const rights = rightsTableFrom(await connection.reader().permissions());
      for (const gap of findMonitoringGaps('pve', rights, read.token)) prompter.say(explainMonitoringGap(gap));
      await inspect(connection);
      token = read.token;
      return undefined;
    } catch (error) {
      return explainInitError(error);
    } finally {
      await connection.close();
    }
  };
  const problem = made && (await check(made.printed));
  if (token !== undefined) return token;
  if (problem) prompter.say(`\nThe script has run, but its token cannot be used. ${problem}`);
  await prompter.secret({
    name: 'pve-token',
    asks: 'Paste the last line that it prints',
    help: `
Paste this into a root shell of any node. ${describeSetupScript(changes)}

${tokenScriptFor(wanted)}
`,
    check,
  });
  if (token === undefined) throw new Error('a token was taken without a look at it');
  return token;
}

function describeSetupScript(allowsChanges: boolean): string {
  if (allowsChanges)
    return (
      'It makes the user bascule@pve, its roles and a token. Anybody with that token can create, change and destroy every guest, ' +
      'delete backups and switch nodes off, but not change users or rights. On Proxmox VE 8, the token is also a way to root on a node.'
    );
  return 'It makes the user bascule@pve, its roles and a token. That token can read settings, state and task logs, and can change and delete nothing.';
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
  const { why, next } = plainFailure(error.failure);
  let sentence = `${why.charAt(0).toUpperCase()}${why.slice(1)}`;
  if (!/[.!?]$/.test(why)) sentence += '.';
  return `${sentence} Next: ${withRoot(next, '')}`;
}

/** The first cluster has PVE_TOKEN, as in the manual, and the first Backup Server PBS_TOKEN. */
export function tokenVariableFor(name: string, draft: ConfigDraft, prefix = 'PVE_TOKEN'): string {
  const config = JSON.stringify(draft.get([]));
  const own = `${prefix}_${name.toUpperCase().replaceAll('-', '_')}`;
  let variable = prefix;
  for (let n = 1; new RegExp(`\\b${variable}\\b`).test(config); n++) variable = n === 1 ? own : `${own}_${n}`;
  return variable;
}

/** Makes a name that the config allows and people can type. It is empty if the text has no letter or digit. */
export const typableName = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, 28);

/** A name that is taken gets a number. */
export function freeName(wanted: string, taken: readonly string[]): string {
  let name = wanted;
  for (let number = 2; taken.includes(name); number++) name = `${wanted}-${number}`;
  return name;
}
