import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { readCaCertificate } from '../../config/file-permissions.ts';
import { readConfig } from '../../config/read.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed, unlessFailed } from '../../core/failure.ts';
import { discoverCluster, readClusterIdentity } from './discover-cluster.ts';
import { readDraftClusters, withDraftCluster } from './habits/index.ts';
import {
  fetchCertificates,
  findCertificateNames,
  namesFingerprint,
  type ProbedServer,
  type ServerCertificate,
  sameFingerprint,
} from './probe-address.ts';
import { explainInitError } from './proxmox-questions.ts';
import type { ConfigDraft, InitStep, Prompter } from './types.ts';

/** A node may have renewed its certificate, or the cluster its CA. `init` takes the new one once somebody has compared it. */

interface ConfiguredServer extends ProbedServer {
  readonly setting: readonly ['clusters' | 'pbs', string];
  readonly ca: string | undefined;
  readonly pins: readonly string[] | undefined;
}

interface ChangedServer extends ConfiguredServer {
  /** An address that does not answer is in neither list. */
  readonly expected: readonly ServerCertificate[];
  readonly changed: readonly ServerCertificate[];
}

/** Looks at the certificate of every address in the config. Nothing but the handshake is sent. */
export async function changedCertificatesStep(file: string): Promise<InitStep> {
  const servers = await Promise.all(configuredServers(file).map(compareCertificates));
  const changed = servers.filter((server) => server.changed.length > 0);
  return {
    name: 'certificates',
    heading: 'Changed certificate',
    isDone: () => changed.length === 0,
    async run(prompter, draft) {
      for (const server of changed) await acceptCertificates(prompter, draft, server);
    },
  };
}

/**
 * A reinstalled host refuses the old token, so its new CA cannot be read, and fingerprints stand in until there is a new
 * token. The unused file of the old CA tells this case from fingerprints that somebody chose.
 */
export function newAuthorityStep(file: string): InitStep {
  const found = new Map<string, string>();
  return {
    name: 'authority',
    heading: 'New CA',
    isDone: () => false,
    async applies(draft) {
      const clusters = readDraftClusters(file, draft);
      const unused = readdirSync(dirname(file))
        .flatMap((name) => (/^pve-root-ca.*\.pem$/.test(name) ? resolve(dirname(file), name) : []))
        .flatMap((path) => (clusters.some(({ entry }) => entry.ca === path) ? [] : readFileSync(path, 'utf8').trim()));
      for (const cluster of clusters.filter(({ entry }) => unused.length > 0 && entry.fingerprints && !entry.ca)) {
        const ca = (await unlessFailed(() => withDraftCluster(cluster, readClusterIdentity)))?.authority;
        if (ca === undefined || unused.includes(ca.trim())) continue;
        const signed = (await fetchCertificates(cluster.entry, ca)).filter(({ isKnown }) => isKnown);
        if (signed.length === cluster.entry.urls.length) found.set(cluster.name, ca);
      }
      return found.size > 0;
    },
    async run(prompter, draft) {
      for (const [name, ca] of found) {
        draft.set(['clusters', name], { ca: draft.file('pve-root-ca.pem', ca), fingerprints: undefined });
        prompter.say(`The bot now knows ${name} by its CA ${fingerprintOf(ca)}, also after a renewal.`);
      }
    },
  };
}

/** The fingerprints that the config pins, and those that its addresses show now. */
export async function fingerprintsOfServers(file: string): Promise<readonly string[]> {
  const servers = configuredServers(file);
  const shown = await Promise.all(servers.map((server) => fetchCertificates(server)));
  const pinned = servers.flatMap(({ pins = [] }) => pins.map((pin) => pin.toUpperCase()));
  return [...pinned, ...shown.flat().map(({ fingerprint }) => fingerprint)];
}

function configuredServers(file: string): readonly ConfiguredServer[] {
  if (!existsSync(file)) return [];
  try {
    const { clusters, pbs } = readConfig(file, process.env, 'none');
    const entries = [
      ...Object.entries(clusters).map(([name, entry]) => ({ ...entry, setting: ['clusters', name] as const })),
      ...Object.entries(pbs).map(([name, entry]) => ({ ...entry, urls: [entry.url], setting: ['pbs', name] as const })),
    ];
    return entries.map(({ setting, urls, ca, certificateNames, fingerprints, viaProxy }) => ({
      setting,
      urls,
      certificateNames,
      viaProxy,
      ca: ca === undefined ? undefined : readCaCertificate(ca),
      pins: fingerprints,
    }));
  } catch (error) {
    // The config is not whole yet. If it stays so, doctor says why.
    if (error instanceof Failed) return [];
    throw error;
  }
}

async function compareCertificates(server: ConfiguredServer): Promise<ChangedServer> {
  const shown = await fetchCertificates(server, server.ca);
  const isExpected = ({ fingerprint, isKnown }: ServerCertificate) =>
    server.pins ? server.pins.some((pin) => sameFingerprint(pin, fingerprint)) : isKnown;
  return { ...server, expected: shown.filter(isExpected), changed: shown.filter((one) => !isExpected(one)) };
}

async function acceptCertificates(prompter: Prompter, draft: ConfigDraft, server: ChangedServer): Promise<void> {
  const { setting, changed, expected, urls, viaProxy } = server;
  const [first] = changed;
  if (!first || !(await confirmNewCertificate(prompter, server, first))) return;
  const write = (trust: TlsTrust, result: string) => {
    for (const key of ['ca', 'fingerprints', 'certificateNames'] as const) draft.set([...setting, key], trust[key]);
    prompter.say(`The bot now knows ${setting[1]} by ${result}.`);
  };
  const reached = [...expected, ...changed];
  // A node that has no new certificate, or does not answer now, must go on working with the setting that replaces the old.
  const signsAll = async (ca?: string) => {
    const shown = await fetchCertificates({ urls, viaProxy }, ca);
    return shown.length >= reached.length && shown.every(({ isKnown }) => isKnown);
  };
  if (!server.pins && (await signsAll())) return write({}, 'the CAs of this machine');
  const ca = await readClusterAuthority(prompter, draft, server, first);
  if (ca !== undefined && (await signsAll(ca)))
    return write({ ca: draft.file('pve-root-ca.pem', ca) }, `its CA ${fingerprintOf(ca)}, also after a renewal`);
  const others = changed.filter(({ fingerprint }) => fingerprint !== first.fingerprint);
  for (const other of others) if (!(await confirmNewCertificate(prompter, server, other))) return;
  const isAllReached = reached.length === urls.length;
  // A Backup Server keeps a fingerprint, by which its storages may be recognised. Doctor says how to change that.
  const mayUseNames = isAllReached && (setting[0] === 'clusters' || !server.pins);
  const same = mayUseNames ? await fetchSameAgain(server, reached) : [];
  const verified = same.length === urls.length && (await findCertificateNames(same, server));
  if (verified) return write(verified, 'the CAs of this machine, also after a renewal');
  const kept = isAllReached ? [] : (server.pins ?? []);
  write({ fingerprints: [...new Set([...kept, ...reached.map(({ fingerprint }) => fingerprint)])] }, 'fingerprints');
  if (!isAllReached) prompter.say('Not all of its addresses answer now. Type the same again when they do.');
}

/** Has the CAs of this machine judge the accepted certificates, which the CA of the config may have judged so far. */
const fetchSameAgain = async (server: ConfiguredServer, accepted: readonly ServerCertificate[]) =>
  (await fetchCertificates(server)).filter((now) => accepted.some((one) => one.fingerprint === now.fingerprint));

const fingerprintOf = (pem: string): string => new X509Certificate(pem).fingerprint256;

function describeExpectation({ pins, ca }: ConfiguredServer): string {
  if (pins) return pins.join('\n            ');
  if (ca !== undefined) return `one for this address, signed by the CA ${fingerprintOf(ca)}`;
  return 'one for this address, signed by a CA that this machine knows';
}

async function confirmNewCertificate(
  prompter: Prompter,
  server: ChangedServer,
  { url, fingerprint }: ServerCertificate,
): Promise<boolean> {
  const port = server.setting[0] === 'pbs' ? 8007 : 8006;
  prompter.say(`
${url} shows another certificate than the config expects, so the bot sends nothing there.

  Expected: ${describeExpectation(server)}
  Shown:    ${fingerprint}

It may have been renewed, or somebody is in between. Type this on that machine:

  openssl s_client -connect localhost:${port} </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`);
  let isAccepted = false;
  await prompter.text({
    name: 'fingerprint',
    // Several certificates may be asked about under this one name, so no answer is remembered. Enter means no.
    canBeLeft: true,
    asks: 'Does it print the new one? Type yes or no, or paste what it prints',
    example: 'SHA256',
    async check(text, isFlag) {
      isAccepted = (!isFlag && /^y(es)?$/i.test(text)) || namesFingerprint(text, fingerprint);
      if (isAccepted || /^no?$/i.test(text)) return undefined;
      return `This is not the fingerprint that ${url} shows. Nothing was sent there.`;
    },
  });
  if (!isAccepted) prompter.say('Then the config stays as it is. Find out what answers at this address.');
  return isAccepted;
}

/** Asks the cluster for its CA, over the certificate that was just compared. */
async function readClusterAuthority(
  prompter: Prompter,
  draft: ConfigDraft,
  { setting, viaProxy }: ConfiguredServer,
  { url, fingerprint }: ServerCertificate,
): Promise<string | undefined> {
  const token = draft.reveal(draft.get([...setting, 'token']));
  if (setting[0] !== 'clusters' || token === undefined) return undefined;
  const tls = { fingerprints: [fingerprint], viaProxy };
  const connection = connectProxmox({ name: setting[1], urls: [url], token, tls, clock: systemClock });
  try {
    return (await discoverCluster(connection, url, tls)).trust.ca;
  } catch (error) {
    prompter.say(`The CA of the cluster could not be read. ${explainInitError(error)}`);
    return undefined;
  } finally {
    await connection.close();
  }
}
