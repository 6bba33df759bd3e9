import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import { startSimulator } from '../../../../adapters/simulator/index.ts';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';
import { startProxy, WITHOUT_PROXY } from '../../../support/fakes/proxy.ts';
import { useRealTime } from '../../../support/setup/time.ts';

/** The real program on a site with a proxy and a CA of its own. Trust holds for a whole process, so each case has one. */

useRealTime();

const folder = mkdtempSync(join(tmpdir(), 'bascule-site-'));
const proxy = await startProxy({ login: 'bot:s3cret' });
const simulator = await startSimulator({ speed: 0 });
const siteCa = new ClusterCertificates(['localhost'], ['127.0.0.1']);
// Any answer shows that the certificate was accepted.
const slack = createServer(siteCa.node, (_, response) => response.end('{"ok":false,"error":"invalid_auth"}'));
await once(slack.listen(0, '127.0.0.1'), 'listening');
const slackUrl = `https://127.0.0.1:${(slack.address() as AddressInfo).port}/api/`;
afterAll(async () => {
  slack.close();
  await proxy.close();
  await simulator.close();
  rmSync(folder, { recursive: true });
});

const caFile = join(folder, 'site-ca.pem');
writeFileSync(caFile, siteCa.authority);
const config = {
  slack: { botToken: 'xoxb-1', appToken: 'xapp-1', apiUrl: slackUrl },
  clusters: {
    home: {
      urls: simulator.urls,
      token: simulator.token('bascule@pve!operate'),
      fingerprints: [simulator.fingerprint],
    },
  },
};
writeFileSync(join(folder, 'bascule.yaml'), JSON.stringify(config), { mode: 0o600 });

function doctor(envFile: string, env: NodeJS.ProcessEnv): Promise<string> {
  writeFileSync(join(folder, 'bascule.env'), envFile, { mode: 0o600 });
  const args = [BUNDLED_MAIN, 'doctor', '--all', '--config', join(folder, 'bascule.yaml')];
  const options = { env: { ...process.env, ...WITHOUT_PROXY, NODE_EXTRA_CA_CERTS: undefined, ...env } };
  return new Promise((resolve) => execFile(process.execPath, args, options, (_, out, errors) => resolve(out + errors)));
}

test('with the proxy and NODE_EXTRA_CA_CERTS in bascule.env, doctor goes through it and says so', async () => {
  const variables = `HTTPS_PROXY=${proxy.env['HTTPS_PROXY']}\nNO_PROXY=<-loopback>\nNODE_EXTRA_CA_CERTS=${caFile}\n`;
  const said = await doctor(variables, {});
  expect(said).toContain(`proxy: through ${proxy.url} (HTTPS_PROXY): Slack`);
  expect(said).toContain('invalid_auth');
  expect(said).not.toContain('s3cret');
  expect(proxy.countTo(slackUrl)).toBeGreaterThan(1);
});

test('a CA of the machine counts, and the cluster is asked directly also with NODE_USE_ENV_PROXY', async () => {
  const said = await doctor('', { ...proxy.env, NODE_USE_ENV_PROXY: '1', SSL_CERT_FILE: caFile });
  expect(said).toContain('invalid_auth');
  expect(said).toContain('certificate as expected');
  expect(simulator.urls.filter((url) => proxy.countTo(url) > 0)).toEqual([]);
});

test('a CA that nobody knows is named, with what to do', async () => {
  expect(await doctor('', {})).toMatch(/a CA that this machine does not know.*update-ca-certificates/s);
});
