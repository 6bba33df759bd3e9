import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { demoTroubles } from '../../../../../adapters/simulator/troubles.ts';
import type { World } from '../../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';
import { minutesPass, openProxyWorld } from './proxy-world.ts';

const openAlerts = async (world: World) =>
  (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => /^(site|certificate|guest)-/.test(kind));

test('each switch of the demo brings one card, and its end when it is mended', async () => {
  const world = await openProxyWorld();
  await world.oscar.says('system show web');
  await world.oscar.reads('Web sites OK, 3 up', 'query.example.org', '102 off-query');
  for (const [id, title, resolved] of [
    ['site-hangs', 'Site DOWN: query.example.org', 'Resolved: query.example.org answers again'],
    ['site-certificate', 'pct exec 101 -- nginx -s reload', 'Resolved: A renewed certificate is served'],
    ['proxy-nginx', 'Proxy DOWN: 101 proxy', 'Resolved: Proxy 101 proxy answers again'],
  ] as const) {
    const { begin, end } = demoTroubles.find((one) => one.id === id)!;
    begin(world.simulator);
    await minutesPass(world, 1, 2);
    await world.oscar.reads(title);
    expect((await openAlerts(world)).map(({ news }) => news.length)).toEqual([1]);
    end(world.simulator);
    await minutesPass(world, 1);
    await world.oscar.reads(resolved);
  }
});

test('the sites of a guest that crashed share its card', async () => {
  const world = await openProxyWorld();
  Object.assign(world.guest(102)!, { running: false, pid: undefined, startedAt: undefined });
  await minutesPass(world, 1, 1, 1, 1, 1);
  await world.oscar.reads('query.example.org', '102 off-query', 'DOWN');
  expect((await openAlerts(world)).map(({ news }) => news.map(({ kind }) => kind).sort())).toEqual([
    ['guest-down', 'site-down'],
  ]);
});

test('a web site in systems.web is checked without SSH, and its path reaches no card and no log', async () => {
  let status = 200;
  const server = createServer((_, response) => response.writeHead(status).end('hunter2')).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hunter2`;
  const world = await openTestWorld({
    watch: true,
    cluster: { systems: { web: { wiki: { address, guest: 117 } } } },
  });
  await minutesPass(world, 0, 1);
  status = 503;
  await minutesPass(world, 1, 2);
  await world.oscar.reads('Site DOWN: wiki', 'error 503', '117 wiki');
  await world.oscar.says('system show web');
  await world.oscar.reads('Web sites, 1 of 1 DOWN');
  status = 401;
  await minutesPass(world, 1);
  await world.oscar.reads('Resolved: wiki answers again');
  expect([...world.oscar.sees(), ...world.logged].join()).not.toContain('hunter2');
});
