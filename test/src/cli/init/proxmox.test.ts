import { rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { makeCertificate } from '../../../../adapters/simulator/certificate.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { connectClusters } from '../../../../src/app.ts';
import { clusterStep } from '../../../../src/cli/init/add-cluster.ts';
import { missingTokensStep } from '../../../../src/cli/init/changes.ts';
import type { InitValues } from '../../../../src/cli/init/flags.ts';
import { otherSecretsStep } from '../../../../src/cli/init/missing-secrets.ts';
import { createPrompter } from '../../../../src/cli/init/prompter.ts';
import { parseProxmoxAddress } from '../../../../src/cli/init/proxmox-server.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { closedPort } from '../../../support/fakes/closed-port.ts';
import { openConversation } from './conversation.ts';

/** `bascule init` for a script: the cluster, with every answer as an option. */

let simulator: Simulator;
let terminal: ReturnType<typeof openConversation>;
beforeAll(async () => {
  simulator = await startSimulator({ pve: '9.2', ownAddresses: true });
});
afterAll(() => simulator.close());
beforeEach(() => {
  terminal = openConversation();
});
afterEach(() => terminal.end());

async function scripted(flags: InitValues, env: NodeJS.ProcessEnv = {}) {
  const answers = { get: () => undefined, keep: () => undefined, forget: () => undefined };
  const said: string[] = [];
  const talk = createPrompter({ flags, env, answers, say: (text) => said.push(text) });
  const draft = terminal.draft();
  await clusterStep({ file: terminal.file, flags, canAsk: false, usedFlags: new Set(), meant: {} }).run(talk, draft);
  return { draft, said: said.join('\n') };
}

const refusal = (why: string) =>
  expect.objectContaining({ failure: expect.objectContaining({ why: expect.stringContaining(why) }) });
const good = () => ({ 'pve-address': simulator.urls[0]!, fingerprint: simulator.fingerprint });

test('one address and a token are enough: the other nodes are found through the first', async () => {
  const { draft } = await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  expect(draft.get(['clusters', 'off'])).toEqual({
    urls: simulator.urls,
    token: '${env:PVE_TOKEN}',
    ca: 'pve-root-ca.pem',
    zone: 'UTC',
    readonly: true,
  });
  expect(terminal.secrets()).toContain(`PVE_TOKEN=${simulator.token('bascule@pve!watch')}`);
});

test('a node that renews its certificate is still asked', async () => {
  await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  simulator.renewCertificates();
  const [connection] = connectClusters(readConfig(terminal.file, {}), systemClock, makeLog('silent'));
  try {
    expect(await connection!.reader().version()).toMatchObject({ major: 9 });
  } finally {
    await connection!.close();
  }
});

test('a token that nobody has any more is asked for, under the name that the config gives it', async () => {
  await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  const draft = terminal.draft();
  draft.set(['clusters', 'off', 'token'], '${env:OUR_TOKEN}');
  draft.set(['pbs', 'vault'], { cluster: 'off', url: 'https://192.0.2.9:8007', token: '${env:OUR_PBS}' });
  draft.save();
  const before = terminal.config();
  const step = missingTokensStep(terminal.file);
  expect(step.isDone(draft)).toBe(false);
  const shown = await terminal.runs(step, { 'pve-token': [simulator.token('bascule@pve!watch')] });
  expect(shown).toContain('The token of cluster off is missing: OUR_TOKEN is neither in the environment nor');
  expect(step.isDone(terminal.draft())).toBe(true);
  expect(await terminal.runs(otherSecretsStep, { 'our-pbs': 'bascule@pbs!watch:1' })).toBe(
    'OUR_PBS, for pbs.vault.token',
  );
  expect(otherSecretsStep.isDone(terminal.draft())).toBe(true);
  expect(terminal.secrets()).toContain('OUR_PBS=');
  expect(terminal.config()).toBe(before);
});

test('where the cluster shows no authority, the fingerprints are written, and what a renewal then takes is said', async () => {
  simulator.failNext({ path: '/nodes/ovh1/certificates/info' }, { status: 500, reason: 'no such file' });
  const { draft, said } = await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  expect(draft.get(['clusters', 'off'])).toMatchObject({ urls: simulator.urls, fingerprints: [simulator.fingerprint] });
  expect(draft.get(['clusters', 'off', 'ca'])).toBeUndefined();
  expect(said).toContain('After a renewal, bascule init shows the new one');
});

test('a clock that is wrong is told at once, with the line that mends it', async () => {
  const saysWhenLate = async (path: string | RegExp, times: number) => {
    const time = Math.floor(Date.now() / 1000) - 300;
    const body = { data: { timezone: 'UTC', time, localtime: time } };
    simulator.failNext({ path, times }, { status: 200, reason: 'OK', body });
    const { said } = await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
    rmSync(terminal.file);
    return said;
  };
  expect(await saysWhenLate('/nodes/ovh2/time', 1)).toContain(
    'Wrong clock of ovh2: 5 min behind this machine. Next: type on ovh2 as root, with HA stopped',
  );
  // The first one is asked for its time zone as well.
  expect(await saysWhenLate(/^\/nodes\/\w+\/time$/, 5)).toContain(
    'Wrong clock of this machine: 5 min ahead of all 4 nodes. Next: type here as root',
  );
});

test('a node that is off is left out and named', async () => {
  await simulator.unplug('ovh3');
  try {
    const { draft, said } = await scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
    expect(draft.get(['clusters', 'off', 'urls'])).toHaveLength(3);
    expect(said).toContain('ovh3 is unreachable now.');
  } finally {
    await simulator.plug('ovh3');
  }
});

test('without a person nothing is accepted unseen, and what is missing is named with its option', async () => {
  await expect(scripted({})).rejects.toEqual(refusal('--pve-address is missing'));
  await expect(scripted({ 'pve-address': simulator.urls[0]! })).rejects.toEqual(refusal('--fingerprint is missing'));
  await expect(scripted({ ...good(), fingerprint: 'yes' })).rejects.toEqual(refusal('This is not the certificate of'));
  await expect(scripted(good())).rejects.toEqual(refusal('--pve-token-file is missing'));
});

test('what answers at an address and is not Proxmox is told by name', async () => {
  const closed = await closedPort();
  const { key, cert } = makeCertificate(['localhost'], ['127.0.0.1']);
  const proxy = createServer({ key, cert }, (_, answer) => {
    answer.writeHead(502, { server: 'nginx' }).end('<h1>Bad Gateway</h1>');
  });
  await new Promise<void>((done) => proxy.listen(0, '127.0.0.1', done));
  try {
    const { port } = proxy.address() as AddressInfo;
    await expect(scripted({ 'pve-address': `127.0.0.1:${port}` })).rejects.toEqual(
      refusal('nginx answers there, with HTTP 502'),
    );
    await expect(scripted({ 'pve-address': `127.0.0.1:${closed.port}` })).rejects.toEqual(
      refusal('refuses connections'),
    );
  } finally {
    await closed.free();
    proxy.closeAllConnections();
    await new Promise((done) => proxy.close(done));
  }
});

test.each([
  ['192.0.2.11', 'https://192.0.2.11:8006'],
  ['pve1.example.org:443', 'https://pve1.example.org'],
  ['https://pve1.example.org:8006/#v1:0:18:4', 'https://pve1.example.org:8006'],
  ['http://pve1/', 'https://pve1:8006'],
  ['2001:db8::1', 'https://[2001:db8::1]:8006'],
  [' [2001:db8::1]:8007 ', 'https://[2001:db8::1]:8007'],
])('an address is understood as it is copied: %s', (typed, url) => {
  expect(parseProxmoxAddress(typed)).toBe(url);
});

test('a release of Proxmox is refused if it is too old, and named if it is untried', async () => {
  const connectTo = (version: string) => {
    simulator.faults.clear();
    simulator.failNext({ path: '/version', times: 99 }, { status: 200, reason: 'OK', body: { data: { version } } });
    onTestFinished(() => simulator.faults.clear());
    return scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  };
  await expect(connectTo('7.4-17')).rejects.toEqual(refusal('needs Proxmox VE 8 or newer, and this is 7.4-17'));
  expect((await connectTo('10.0.1')).said).toContain('Proxmox VE 10.0.1 is untried');
});
