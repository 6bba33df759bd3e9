import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { setExternalCeph } from '../../../../adapters/simulator/systems/external-ceph.ts';
import { addSites } from '../../../../adapters/simulator/systems/web.ts';
import { demoTroubles } from '../../../../adapters/simulator/troubles.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { externalCephChecks } from '../../../../src/cli/doctor/external-ceph.ts';
import { runDoctorChecks } from '../../../../src/cli/doctor/run-and-print.ts';
import { siteChecks } from '../../../../src/cli/doctor/sites.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { sshOf } from '../../../support/fakes/bot-world.ts';
import { closedPort } from '../../../support/fakes/closed-port.ts';
import { listen } from '../../../support/platforms/loopback.ts';

let simulator: Simulator;
beforeAll(async () => {
  simulator = await startSimulator({ pve: '9.2', ssh: { programSha256: nodeProgramSha256() } });
});
afterAll(() => simulator.close());

async function linesOf(checks: typeof siteChecks, more: object): Promise<string[]> {
  const { urls, fingerprint } = simulator;
  const off = { urls, token: simulator.token('bascule@pve!watch'), fingerprints: [fingerprint], ...more };
  const config = configSchema.parse({ clusters: { off } });
  const lines: string[] = [];
  await runDoctorChecks(checks('off', config.clusters['off']!, config), (line) => lines.push(line));
  return lines;
}

test('each address of the config has a line, which does not show its path', async () => {
  const [site, closed] = [await listen(() => ({ status: 401 })), await closedPort()];
  onTestFinished(async () => void (await Promise.all([site.close(), closed.free()])));
  const web = { shop: `http://127.0.0.1:${site.port}/secret`, db: { address: `127.0.0.1:${closed.port}`, guest: 104 } };
  expect(await linesOf(siteChecks, { systems: { web } })).toEqual([
    `ok    off: site shop: http://127.0.0.1:${site.port} answers 401`,
    expect.stringMatching(/^WARN {2}off: site db: 127\.0\.0\.1:\d+ refuses the connection → check its address/),
  ]);
});

test('the sites of the proxy have one line, which says when they cannot be asked or one is down', async () => {
  addSites(simulator.world);
  const house = {
    proxy: { vmid: 101, template: join(import.meta.dirname, '../../../../adapters/simulator/demo-site.conf') },
  };
  const line = async (more = {}) => (await linesOf(siteChecks, { house, ...more })).join('\n');
  expect(await line()).toMatch(/^WARN .* not monitored: there is no SSH access to ovh1 → bascule init --ssh$/);
  const shell = sshOf(simulator);
  expect(await line({ shell })).toBe('ok    off: sites of the proxy: 3 of 3 sites asked, none is down');
  demoTroubles.find(({ id }) => id === 'site-hangs')!.begin(simulator);
  expect(await line({ shell })).toMatch(/^WARN .*: down: query\.example\.org → /);
});

test('an external Ceph has a line where there is one, which says whether a node can read it', async () => {
  const shell = sshOf(simulator);
  expect(await linesOf(externalCephChecks, { shell })).toEqual([]);
  setExternalCeph(simulator.world, 'ok');
  expect(await linesOf(externalCephChecks, {})).toEqual([expect.stringMatching(/^WARN .*rented: it is not monitored/)]);
  expect(await linesOf(externalCephChecks, { shell })).toEqual([
    'ok    off: external Ceph of rented: ovh1 can read its status',
  ]);
  setExternalCeph(simulator.world, 'denied');
  expect(await linesOf(externalCephChecks, { shell })).toEqual([
    expect.stringMatching(/^WARN .*on ovh1, the key of the storage may not read its status → /),
  ]);
});
