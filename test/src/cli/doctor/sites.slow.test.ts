import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { addSites } from '../../../../adapters/simulator/systems/web.ts';
import { demoTroubles } from '../../../../adapters/simulator/troubles.ts';
import { siteChecks } from '../../../../src/cli/doctor/sites.ts';
import { sshOf } from '../../../support/fakes/bot-world.ts';
import { closedPort } from '../../../support/fakes/closed-port.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { openCheckedCluster } from './examined-site.ts';

test('each address of the config has a line, which does not show its path', async () => {
  const { linesOf } = await openCheckedCluster();
  const [site, closed] = [await listen(() => ({ status: 401 })), await closedPort()];
  onTestFinished(async () => void (await Promise.all([site.close(), closed.free()])));
  const web = { shop: `http://127.0.0.1:${site.port}/secret`, db: { address: `127.0.0.1:${closed.port}`, guest: 104 } };
  expect(await linesOf(siteChecks, { systems: { web } })).toEqual([
    `ok    off: site shop: http://127.0.0.1:${site.port} answers 401`,
    expect.stringMatching(/^WARN {2}off: site db: 127\.0\.0\.1:\d+ refuses the connection → check its address/),
  ]);
});

test('the sites of the proxy have one line, which says when they cannot be asked or one is down', async () => {
  const { simulator, linesOf } = await openCheckedCluster();
  addSites(simulator.world);
  const house = {
    proxy: { vmid: 101, template: join(import.meta.dirname, '../../../../adapters/simulator/demo-site.conf') },
  };
  const line = async (more = {}) => (await linesOf(siteChecks, { house, ...more })).join('\n');
  expect(await line()).toMatch(/^WARN .* not monitored: the bot has no node account on ovh1 → bascule init --ssh$/);
  const shell = sshOf(simulator);
  expect(await line({ shell })).toBe('ok    off: sites of the proxy: 3 of 3 sites asked, none is down');
  demoTroubles.find(({ id }) => id === 'site-hangs')!.begin(simulator);
  expect(await line({ shell })).toMatch(/^WARN .*: down: query\.example\.org → /);
});
