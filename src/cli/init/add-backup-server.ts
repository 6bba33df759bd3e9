import { isIP } from 'node:net';
import { connectPbs, PBS_TOKEN_LINES } from '../../../adapters/proxmox/pbs.ts';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { isServerOf } from '../../core/backups/pbs.ts';
import { systemClock } from '../../core/clock.ts';
import { explainMonitoringGap, findMonitoringGaps, readRightsTable } from '../../core/site/monitoring-rights.ts';
import { hostnameOf } from '../../core/site/setup-gaps.ts';
import { type ClusterInDraft, readDraftClusters, withDraftCluster } from './habits/index.ts';
import { readPastedToken } from './pasted-token.ts';
import {
  BACKUP_SERVER_PORT,
  fetchServerCertificate,
  nameInCertificate,
  parseProxmoxAddress,
  sameFingerprint,
  withHost,
} from './probe-address.ts';
import {
  clustersInDraft,
  confirmCertificate,
  explainInitError,
  freeName,
  printedFingerprintIn,
  printFingerprintLine,
  tokenVariableFor,
  typableName,
} from './proxmox-questions.ts';
import { hostOfUrl } from './root-scripts.ts';
import type { ConfigDraft, InitRun, InitStep, Prompter } from './types.ts';

/** This step asks for the address of a Proxmox Backup Server, its certificate and a read-only token. */
export const backupServerStep = (run: InitRun): InitStep => ({
  name: 'pbs',
  heading: 'Backup Server',
  isDone: () => run.flags['pbs-address'] === undefined,
  async run(prompter, draft) {
    const url = await askForAddress(prompter);
    const shown = await fetchServerCertificate(url);
    const { fingerprint } = shown;
    const known = findSameServer(draft, [url, ...shown.otherNames.map((name) => withHost(url, name))], fingerprint);
    if (known !== undefined)
      return prompter.say(`This is Backup Server ${known}, which the config has already. It is not added again.`);
    const printed = await offerToMakePbsToken(prompter, url, run);
    // A fingerprint that somebody has named must hold, whatever the server says.
    const ownFingerprint = run.flags['pbs-fingerprint'] === undefined ? printedFingerprintIn(printed ?? '') : undefined;
    const trust = await confirmCertificate(prompter, url, 'pbs', ownFingerprint);
    const token = await askForToken(prompter, url, trust, printed);
    const storages = await readStorages(readDraftClusters(run.file, draft));
    const byAddress = storages.filter((storage) => isServerOf(storage, { url, fingerprints: [fingerprint] }));
    const isInUse = (name: string) => storages.some((storage) => isServerOf(storage, { url: withHost(url, name) }));
    const certified = shown.otherNames.find(isInUse) ?? nameInCertificate(shown);
    const named = { url, ...(certified && { certificateNames: { [hostnameOf(url)]: certified } }) };
    const byName = storages.filter((storage) => isServerOf(storage, named));
    // A name outlasts a renewal, but a storage that has another address is recognised only by the fingerprint.
    const keepsStorages = byAddress.every((storage) => byName.includes(storage));
    const usesName = certified && trust.fingerprints?.includes(fingerprint) && keepsStorages;
    const users = [...new Set((usesName ? byName : byAddress).map(({ cluster }) => cluster))];
    const cluster = run.meant.name ?? users[0] ?? clustersInDraft(draft)[0]?.name ?? '';
    const name = freeName(nameOfHost(url), Object.keys(draft.get(['pbs']) ?? {}));
    const variable = tokenVariableFor(name, draft, 'PBS_TOKEN');
    const address = usesName ? named : { url, ...trust };
    draft.set(['pbs', name], { cluster, ...address, token: draft.secret(variable, token) });
    run.rootScripts?.rememberLogin(url, ['pbs', name]);
    draft.save();
    prompter.say(`Connected to Backup Server ${name}. Its alerts go where those of cluster ${cluster} go.`);
    if (users.length > 0) prompter.say(`These have a storage on it: ${users.join(', ')}.`);
    else prompter.say('No cluster that answers has a storage with this address or fingerprint.');
  },
});

async function askForAddress(prompter: Prompter): Promise<string> {
  const typed = await prompter.text({
    name: 'pbs-address',
    asks: 'Address of the Backup Server',
    example: '192.0.2.9',
    async check(text) {
      try {
        await fetchServerCertificate(parseProxmoxAddress(text, BACKUP_SERVER_PORT));
        return undefined;
      } catch (error) {
        return explainInitError(error);
      }
    },
  });
  return parseProxmoxAddress(typed, BACKUP_SERVER_PORT);
}

function findSameServer(draft: ConfigDraft, urls: readonly string[], fingerprint: string): string | undefined {
  return Object.keys(draft.get(['pbs']) ?? {}).find((name) => {
    const pins = [draft.get(['pbs', name, 'fingerprints'])].flat();
    if (pins.some((pin) => typeof pin === 'string' && sameFingerprint(pin, fingerprint))) return true;
    return urls.includes(URL.parse(draft.reveal(draft.get(['pbs', name, 'url'])) ?? '')?.origin ?? '');
  });
}

const WHAT_THE_SCRIPT_MAKES =
  'It makes a user and a token that can read settings, tasks and the list of backups. It cannot open, change or delete a backup.';

/** Resolves with the output of the script, or undefined if the person brings the token. */
async function offerToMakePbsToken(prompter: Prompter, url: string, { rootScripts, flags }: InitRun) {
  if (!rootScripts || flags['pbs-token-file'] !== undefined) return undefined;
  const script = `${printFingerprintLine(BACKUP_SERVER_PORT)}\n${PBS_TOKEN_LINES}`;
  const { answer, printed } = await rootScripts.offer(prompter, {
    name: 'make-pbs-token',
    help: `\nThe bot needs the following script to run on the Backup Server. ${WHAT_THE_SCRIPT_MAKES}\n\n${script}`,
    script: `${script}\n`,
    hosts: hostOfUrl(url),
    printsSecret: true,
  });
  return answer === 'yes' ? printed : undefined;
}

async function askForToken(prompter: Prompter, url: string, tls: TlsTrust, printed?: string): Promise<string> {
  let token: string | undefined;
  const check = async (text: string) => {
    const read = readPastedToken(text, 'pbs');
    if ('problem' in read) return read.problem;
    const problem = await examineToken(prompter, url, tls, read.token).catch(explainInitError);
    if (problem === undefined) token = read.token;
    return problem;
  };
  const problem = printed === undefined ? undefined : await check(printed);
  if (token !== undefined) return token;
  if (problem) prompter.say(`\nThe script has run, but its token cannot be used. ${problem}`);
  await prompter.secret({
    name: 'pbs-token',
    asks: 'Paste the last line that it prints',
    help: `\nPaste this into a root shell of the Backup Server. ${WHAT_THE_SCRIPT_MAKES}\n\n${PBS_TOKEN_LINES}\n`,
    check,
  });
  if (token === undefined) throw new Error('a token was taken without a look at it');
  return token;
}

/** Returns why the token cannot be used. Of one that can, it says what is not monitored. */
async function examineToken(
  prompter: Prompter,
  url: string,
  tls: TlsTrust,
  token: string,
): Promise<string | undefined> {
  const connection = connectPbs({ name: 'new', url, token, tls, clock: systemClock });
  try {
    const answers = await connection.observe();
    const failed = answers.find(({ data }) => !Array.isArray(data));
    if (failed?.status === 401)
      return `${url} does not accept this token. Check that this is the Backup Server on which you made it.`;
    if (failed && failed.status !== 403)
      return `${url} did not answer like a Proxmox Backup Server: ${failed.error ?? `HTTP ${failed.status}`}.`;
    const rights = await readRightsTable((endpoint) => connection.read(endpoint), 'pbs');
    if (!rights) return `${url} did not say which rights this token has. Try again.`;
    if (failed || Object.keys(rights).length === 0)
      return 'This token sees no datastore. Both it and its user need the role Audit on /.';
    for (const gap of findMonitoringGaps('pbs', rights, token)) prompter.say(explainMonitoringGap(gap));
    return undefined;
  } finally {
    await connection.close();
  }
}

async function readStorages(clusters: readonly ClusterInDraft[]) {
  const read = async (cluster: ClusterInDraft) => {
    const storages = await withDraftCluster(cluster, (connection) => connection.reader().backupStorages());
    return storages.map(({ settings }) => ({ cluster: cluster.name, settings }));
  };
  // Doctor names a cluster that cannot be asked.
  return (await Promise.all(clusters.map((cluster) => read(cluster).catch(() => [])))).flat();
}

function nameOfHost(url: string): string {
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
  return (isIP(host) === 0 && typableName(host.replace(/\..*/, ''))) || 'pbs';
}
