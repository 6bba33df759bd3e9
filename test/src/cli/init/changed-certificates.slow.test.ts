import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import { connectClusters } from '../../../../src/app.ts';
import { changedCertificatesStep } from '../../../../src/cli/init/changed-certificates.ts';
import { createPrompter } from '../../../../src/cli/init/prompter.ts';
import { openSavedAnswers } from '../../../../src/cli/init/saved-answers.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { type Failed, plainFailure } from '../../../../src/core/failure.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openConversation } from './conversation.ts';
import { openPublicCertificate } from './public-certificates.ts';

// OpenSSL judges the dates of certificates by the machine's time.
useRealTime();

let simulator: Simulator;
let person: ReturnType<typeof openConversation>;
beforeEach(async () => {
  simulator = await openSimulator({ ownAddresses: true });
  person = openConversation();
});

function configure(trust: object): void {
  const off = { urls: simulator.urls, token: simulator.token('bascule@pve!watch'), ...trust };
  writeFileSync(person.file, stringify({ clusters: { off } }), { mode: 0o600 });
}

/** Returns the version of Proxmox, or why the bot cannot read it. */
async function askCluster(): Promise<string> {
  const [connection] = connectClusters(readConfig(person.file), systemClock, makeLog('silent'));
  return connection!
    .reader()
    .version()
    .then(
      ({ text }) => text,
      ({ failure }: Failed) => `${plainFailure(failure).why}. ${plainFailure(failure).next}`,
    )
    .finally(() => connection!.close());
}

test('a new CA is named as the cause, and init takes it once somebody has compared the certificate', async () => {
  writeFileSync(join(dirname(person.file), 'pve-root-ca.pem'), new ClusterCertificates(['ovh1'], []).authority);
  configure({ ca: 'pve-root-ca.pem' });
  expect(await askCluster()).toMatch(/its certificate or CA has changed.*bascule init/s);
  const before = person.config();
  await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'no' });
  expect(person.config()).toBe(before);
  const shown = await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'yes' });
  expect(shown).toContain(`Shown:    ${simulator.fingerprint}`);
  expect(await askCluster()).toMatch(/^9\.3/);
  expect((await changedCertificatesStep(person.file)).isDone(person.draft())).toBe(true);
});

test('after a renewal a script must give the new fingerprint, and until then the token is sent nowhere', async () => {
  const old = simulator.fingerprint;
  configure({ fingerprints: [old] });
  simulator.renewCertificates();
  const script = async (flags: { fingerprint?: string }) => {
    const draft = person.draft();
    const prompter = createPrompter({ flags, say: () => undefined, env: {}, answers: openSavedAnswers(person.file) });
    await (await changedCertificatesStep(person.file)).run(prompter, draft);
    draft.save();
  };
  const requests = simulator.requests.length;
  expect(await askCluster()).toMatch(/has changed.*bascule init/s);
  await expect(script({})).rejects.toThrow('--fingerprint is missing');
  for (const fingerprint of ['yes', old]) await expect(script({ fingerprint })).rejects.toThrow('not the fingerprint');
  expect(simulator.requests).toHaveLength(requests);
  await script({ fingerprint: simulator.fingerprint });
  expect(await askCluster()).toMatch(/^9\.3/);
  expect(person.config()).not.toContain(old);
  expect(readFileSync(`${person.file}.old`, 'utf8')).toContain(old);
});

test('a renewed public certificate is compared once, and the next renewal needs nothing', async () => {
  const acme = openPublicCertificate(['pve.example.org'], {});
  configure({ urls: [await acme.serve(simulator.urls[0]!)], fingerprints: [acme.fingerprint()] });
  acme.renew();
  await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'no' });
  expect(await askCluster()).toContain('has changed');
  await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'yes' });
  acme.renew();
  expect(await askCluster()).toMatch(/^9\.3/);
});

test('a certificate for another name gets no token until somebody has compared it, and then its name is saved', async () => {
  const acme = openPublicCertificate(['new.example.org'], {});
  configure({ urls: [await acme.serve(simulator.urls[0]!)], certificateNames: { '127.0.0.11': 'old.example.org' } });
  expect(await askCluster()).toContain('for another name or address; nothing was sent');
  await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'yes' });
  expect(readConfig(person.file).clusters['off']?.certificateNames).toEqual({ '127.0.0.11': 'new.example.org' });
  acme.renew();
  expect(await askCluster()).toMatch(/^9\.3/);
  expect((await changedCertificatesStep(person.file)).isDone(person.draft())).toBe(true);
});

test('the right name does not make up for an unknown CA, and init then replaces it by the CA of the cluster', async () => {
  configure({ urls: [simulator.urls[0]], certificateNames: { '127.0.0.11': 'ovh1' } });
  expect(await askCluster()).toContain('unknown authority');
  await person.runs(await changedCertificatesStep(person.file), { fingerprint: 'yes' });
  expect(readConfig(person.file).clusters['off']?.certificateNames).toBeUndefined();
  expect(await askCluster()).toMatch(/^9\.3/);
});

test('the name of one address does not count at another', async () => {
  const acme = openPublicCertificate(['pve.example.org'], {});
  configure({ urls: [await acme.serve(simulator.urls[0]!)], certificateNames: { '127.0.0.12': 'pve.example.org' } });
  expect(await askCluster()).toContain('for another name or address; nothing was sent');
});

test.each([
  [{ 'https://127.0.0.11:8006': 'pve.example.org' }, 'must have bare addresses as keys'],
  [{ '127.0.0.11': 'https://pve.example.org' }, 'must be a name such as'],
])('certificateNames %j is refused', (certificateNames, why) => {
  configure({ certificateNames });
  expect(() => readConfig(person.file)).toThrow(why);
});
