import { expect, onTestFinished, test } from 'vitest';
import { connectClusters } from '../../../../src/app.ts';
import { discoverCluster } from '../../../../src/cli/init/discover-cluster.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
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

test('init saves the name in a public certificate in place of the typed IP address, which outlasts a renewal', async () => {
  const { simulator, terminal, scripted } = await openScriptedInit();
  const acme = openPublicCertificate(['gone.example.org', 'pve.example.org'], { 'pve.example.org': '127.0.0.11' });
  const flags = { 'pve-address': await acme.serve(simulator.urls[0]!), fingerprint: acme.fingerprint() };
  const { draft } = await scripted(flags, { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  expect(draft.get(['clusters', 'off', 'urls'])).toEqual([acme.urlOf('pve.example.org')]);
  acme.renew();
  const [connection] = connectClusters(readConfig(terminal.file, {}), systemClock, makeLog('silent'));
  onTestFinished(() => connection!.close());
  expect(await connection!.reader().version()).toMatchObject({ major: 9 });
});

test.each([
  ['pve.example.org', 'pve.example.org', []],
  ['other.example.org', '127.0.0.1', ['fingerprints']],
])('with a wildcard certificate, and %s in DNS, node pve is asked at %s', async (name, host, settings) => {
  const san = ['*.example.org'];
  const acme = openPublicCertificate(san, { [name]: '127.0.0.1' });
  const url = await acme.serve((await openSimulator()).urls[0]!);
  const answers: Record<string, unknown> = {
    '/cluster/status': [{ type: 'node', id: 'node/pve', name: 'pve', local: 1, online: 1 }],
    '/nodes/pve/certificates/info': [{ filename: 'pveproxy-ssl.pem', san }],
  };
  const connection = { observe: async (path: string) => ({ data: answers[path] }) } as ClusterConnection;
  const { urls, trust } = await discoverCluster(connection, url, { fingerprints: [acme.fingerprint()] });
  expect(urls).toEqual([acme.urlOf(host)]);
  expect(Object.keys(trust)).toEqual(settings);
});
