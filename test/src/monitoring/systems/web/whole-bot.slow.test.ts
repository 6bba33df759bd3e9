import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { addSite, addSites } from '../../../../../adapters/simulator/systems/web.ts';
import { demoTroubles } from '../../../../../adapters/simulator/troubles.ts';
import { openWorld, type World } from '../../../../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world?.close());

async function minutesPass(...steps: number[]): Promise<void> {
  for (const minutes of steps) {
    world.clock.passes(minutes * 60_000);
    world.tasks.passes(minutes * 60_000);
    await world.polls();
  }
}

const template = join(import.meta.dirname, '../../../../../adapters/simulator/demo-site.conf');
const open = async () =>
  (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => /^(site|certificate|guest)-/.test(kind));

async function withProxy(): Promise<void> {
  world = await openWorld({ ssh: true, cluster: { house: { proxy: { vmid: 101, template } } } });
  addSites(world.simulator.world);
  await minutesPass(0, 1);
}

test('each switch of the demo brings one card, and its end when it is mended', async () => {
  await withProxy();
  await world.oscar.says('system show web');
  await world.oscar.reads('Web sites OK, 3 up', 'query.example.org', '102 off-query');
  for (const [id, title, resolved] of [
    ['site-hangs', 'Site DOWN: query.example.org', 'Resolved: query.example.org answers again'],
    ['site-certificate', 'pct exec 101 -- nginx -s reload', 'Resolved: A renewed certificate is served'],
    ['proxy-nginx', 'Proxy DOWN: 101 proxy', 'Resolved: Proxy 101 proxy answers again'],
  ] as const) {
    const { begin, end } = demoTroubles.find((one) => one.id === id)!;
    begin(world.simulator);
    await minutesPass(1, 2);
    await world.oscar.reads(title);
    expect((await open()).map(({ news }) => news.length)).toEqual([1]);
    end(world.simulator);
    await minutesPass(1);
    await world.oscar.reads(resolved);
  }
});

test('the sites of a guest that crashed share its card', async () => {
  await withProxy();
  Object.assign(world.guest(102)!, { running: false, pid: undefined, startedAt: undefined });
  await minutesPass(1, 1, 1, 1, 1);
  await world.oscar.reads('query.example.org', '102 off-query', 'DOWN');
  expect((await open()).map(({ news }) => news.map(({ kind }) => kind).sort())).toEqual([['guest-down', 'site-down']]);
});

test.each([
  ['ovh4', 'Sites of 120 staging that are down: staging.example.org'],
  ['ovh1', 'Sites that need the proxy 101 proxy: metabase.example.org'],
])('sites that go with %s are named on its card, and open none', async (node, line) => {
  await withProxy();
  addSite(world.simulator.world, 'staging.example.org', 120);
  await minutesPass(1, 1);
  await world.simulator.unplug(node);
  await minutesPass(1, 1, 1, 3);
  await world.oscar.reads(`: ${node}`, 'Alert', line);
  await world.simulator.plug(node);
  await minutesPass(1, 1, 1);
  expect((await world.store.incidents({})).filter(({ kind }) => kind.startsWith('site-'))).toEqual([]);
});

test('an address of the config is asked without SSH, and its path reaches no card and no log', async () => {
  let status = 200;
  const server = createServer((_, response) => response.writeHead(status).end('hunter2')).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hunter2`;
  world = await openWorld({ watch: true, cluster: { systems: { web: { wiki: { address, guest: 117 } } } } });
  await minutesPass(0, 1);
  status = 503;
  await minutesPass(1, 2);
  await world.oscar.reads('Site DOWN: wiki', 'error 503', '117 wiki');
  await world.oscar.says('system show web');
  await world.oscar.reads('Web sites, 1 of 1 DOWN');
  status = 401;
  await minutesPass(1);
  await world.oscar.reads('Resolved: wiki answers again');
  expect([...world.oscar.sees(), ...world.logged].join()).not.toContain('hunter2');
});
