import { expect, onTestFinished, test } from 'vitest';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import { connectClusters } from '../../../../src/app.ts';
import {
  addAddress,
  discoverCluster,
  verifyMemberAddress,
  verifyTypedAddress,
} from '../../../../src/cli/init/discover-cluster.ts';
import { whyNotProxmox } from '../../../../src/cli/init/probe-address.ts';
import type { Prompter } from '../../../../src/cli/init/types.ts';
import { readConfig } from '../../../../src/config/read.ts';
import type { ClusterConfig } from '../../../../src/config/schema.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openConversation } from './conversation.ts';
import { openPublicCertificate } from './public-certificates.ts';
import { openScriptedInit } from './scripted-init.ts';

test('a node that is off is left out and named', async () => {
  const { simulator, connects } = await openScriptedInit();
  await simulator.unplug('ovh3');
  const { draft, said } = await connects();
  expect(draft.get(['clusters', 'off', 'urls'])).toHaveLength(3);
  expect(said).toContain('ovh3 is unreachable now.');
});

test('the CA that init saves stays valid when the nodes renew their certificates', async () => {
  const { simulator, terminal, connects } = await openScriptedInit();
  await connects();
  simulator.renewCertificates();
  const [connection] = connectClusters(readConfig(terminal.file, {}), systemClock, makeLog('silent'));
  onTestFinished(() => connection!.close());
  expect(await connection!.reader().version()).toMatchObject({ major: 9 });
});

test('without a usable CA, init saves the fingerprints and says what to do after a renewal', async () => {
  const { simulator, connects } = await openScriptedInit();
  simulator.failNext({ path: '/nodes/ovh1/certificates/info' }, { status: 500, reason: 'no such file' });
  const { draft, said } = await connects();
  expect(draft.get(['clusters', 'off'])).toMatchObject({ urls: simulator.urls, fingerprints: [simulator.fingerprint] });
  expect(draft.get(['clusters', 'off', 'ca'])).toBeUndefined();
  expect(said).toContain('After a renewal, bascule init shows the new one');
});

/** Runs `init` with this host for a node whose public certificate is for `pve.example.org`. */
async function initWithPublicCertificate(host: string, hosts: Record<string, string> = {}) {
  const { simulator, terminal, scripted } = await openScriptedInit();
  const acme = openPublicCertificate(['pve.example.org'], hosts);
  await acme.serve(simulator.urls[0]!);
  const flags = { 'pve-address': acme.urlOf(host), fingerprint: acme.fingerprint() };
  const { said } = await scripted(flags, { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  return { acme, said, saved: () => readConfig(terminal.file, {}) };
}

test('init keeps a typed IP address with the name in its certificate, which needs no DNS and outlasts a renewal', async () => {
  const { acme, said, saved } = await initWithPublicCertificate('127.0.0.11');
  const { urls, certificateNames, fingerprints } = saved().clusters['off']!;
  expect([urls, fingerprints]).toEqual([[acme.urlOf('127.0.0.11')], undefined]);
  expect(certificateNames).toEqual({ '127.0.0.11': 'pve.example.org' });
  expect(said).not.toContain('DNS');
  acme.renew();
  const [connection] = connectClusters(saved(), systemClock, makeLog('silent'));
  onTestFinished(() => connection!.close());
  expect(await connection!.reader().version()).toMatchObject({ major: 9 });
});

test('init keeps a typed name, and says that it needs DNS', async () => {
  const { acme, said, saved } = await initWithPublicCertificate('pve.example.org', { 'pve.example.org': '127.0.0.11' });
  const { urls, certificateNames } = saved().clusters['off']!;
  expect([urls, certificateNames]).toEqual([[acme.urlOf('pve.example.org')], undefined]);
  expect(said).toContain('It looks up pve.example.org');
});

/** The cluster gives `ip` as the address of pve2, whose certificate is shown at 127.0.0.12 and its name. */
async function openPair(san: string[], ip: string) {
  const acme = openPublicCertificate(san, { 'pve2.example.org': '127.0.0.12' });
  const simulator = await openSimulator({ ownAddresses: true });
  const url = await acme.serve(simulator.urls[0]!);
  await acme.serve(simulator.urls[1]!);
  await acme.serve(simulator.urls[2]!, new ClusterCertificates(san, []).node);
  const members = [
    { type: 'node', id: 'node/pve1', name: 'pve1', ip: '127.0.0.11', local: 1, online: 1 },
    { type: 'node', id: 'node/pve2', name: 'pve2', ip, online: 1 },
  ];
  const certificates = [{ filename: 'pveproxy-ssl.pem', san, fingerprint: acme.fingerprint() }];
  const observe = async (path: string) => ({ data: path === '/cluster/status' ? members : certificates });
  return { acme, url, connection: { observe } as ClusterConnection };
}

const BOTH = ['www.example.org', 'pve1.example.org', 'pve2.example.org'];

// biome-ignore format: one case on each line
test.each<[string, string[], string, string, string[]]>([
  ['shows its certificate', BOTH, '127.0.0.12', '127.0.0.12', ['pve1.example.org', 'pve2.example.org']],
  ['shows its wildcard certificate', ['*.example.org'], '127.0.0.12', '127.0.0.12', ['*.example.org', '*.example.org']],
  ['shows another certificate', BOTH, '127.0.0.13', 'pve2.example.org', ['pve1.example.org']],
  ['does not answer', ['*.example.org'], '127.0.0.14', 'pve2.example.org', ['*.example.org']],
])('a node is asked at its IP address only if that is the node: it %s', async (_, san, ip, host, names) => {
  const { acme, connection, url } = await openPair(san, ip);
  const { urls, trust } = await discoverCluster(connection, url, { fingerprints: [acme.fingerprint()] });
  expect(urls).toEqual([url, acme.urlOf(host)]);
  expect(Object.keys(trust)).toEqual(['certificateNames']);
  expect(Object.values(trust.certificateNames!)).toEqual(names);
  expect(await Promise.all(urls.map((one) => whyNotProxmox(one, trust)))).toEqual([undefined, undefined]);
});

test('a member that joins later is added with its IP address and the name in its certificate', async () => {
  const { acme, connection, url } = await openPair(BOTH, '127.0.0.12');
  const [draft, entry] = [openConversation().draft(), { urls: [url] } as ClusterConfig];
  draft.set(['clusters', 'off'], entry);
  const found = await verifyMemberAddress(connection, { name: 'pve2', ip: '127.0.0.12' }, url, entry);
  if (typeof found === 'string') throw new Error(found);
  addAddress({ say: () => undefined } as unknown as Prompter, { name: 'off', draft, entry }, found);
  expect(draft.get(['clusters', 'off'])).toEqual({
    urls: [url, acme.urlOf('127.0.0.12')],
    certificateNames: { '127.0.0.12': 'pve2.example.org' },
  });
});

test('a typed address whose certificate nobody has compared is taken only for a name in the config', async () => {
  const { url } = await openPair(BOTH, '127.0.0.12');
  const verify = (name: string) => verifyTypedAddress(url, { certificateNames: { '192.0.2.1': name } } as never);
  expect(await verify('pve1.example.org')).toMatchObject({ url, name: 'pve1.example.org' });
  expect(await verify('pve1.example.com')).toContain('its certificate must be for its address');
});
