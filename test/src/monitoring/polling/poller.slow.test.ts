import { expect, test } from 'vitest';
import { LostLead } from '../../../../src/core/store/store.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { Poller } from '../../../../src/monitoring/polling/poller.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { goesOn, watched } from './watched-world.ts';

const asked = (world: World) => world.simulator.requests.map(({ path }) => path.split('?')[0]!);

test('the poller asks everything once at the first look, and from then on each thing in its own rhythm', async () => {
  const { world } = await watched({ automations: [] });
  // The buttons of an alert about missing backups would be checked with requests of their own.
  world.simulator.backups.addRunOfEachJob();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 10);
  const first = new Set(asked(world));
  for (const path of ['/cluster/ha/status/current', '/cluster/backup', '/nodes/ovh3/replication', '/cluster/tasks'])
    expect(first).toContain(path);
  expect(first).toContain('/nodes/ovh1/storage/backups/content');
  const before = world.simulator.requests.length;
  await goesOn(world, 10);
  const second = world.simulator.requests.slice(before).map(({ path }) => path.split('?')[0]!);
  expect(second).toContain('/cluster/ha/status/current');
  expect(second).not.toContain('/cluster/backup');
  expect(second).not.toContain('/nodes/ovh3/replication');
  await goesOn(world, 60);
  const later = asked(world).slice(before);
  const count = (path: string) => later.filter((one) => one === path).length;
  expect(count('/nodes/ovh3/replication')).toBe(1);
  expect(count('/cluster/backup')).toBe(0);
  expect(asked(world).every((path) => !path.includes('undefined'))).toBe(true);
});

test('the first look says nothing of a healthy cluster but that it is watched', async () => {
  const { world, kinds } = await watched();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 60);
  expect(kinds().filter((kind) => /lost|failover|quorum|blind/.test(kind))).toEqual([]);
  await world.alice.reads(MONITORING_STARTED, 'cluster off');
});

test('a pulled plug becomes a failover that is told once, also over a restart in the middle of it', async () => {
  const { world, news, kinds, listen } = await watched();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 60);
  await world.simulator.unplug('ovh2');
  await goesOn(world, 60);
  expect(kinds()).toContain('node-lost');
  await world.restart();
  listen(world);
  await goesOn(world, 120);
  const failovers = news.filter(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103);
  expect(failovers.length).toBeGreaterThan(0);
  expect(failovers.at(-1)).toMatchObject({ from: 'ovh2', to: 'ovh3' });
  expect(news.filter(({ kind, phase }) => kind === 'node-lost' && phase === 'opens')).toHaveLength(1);
  expect((await world.store.incidents({ cluster: 'off' })).filter(({ key }) => key === 'node/ovh2')).toHaveLength(1);
  await world.alice.reads('103', 'ovh3');
});

test('a node that others answer 595 for, for ten minutes, is not lost, and nothing on it is missed', async () => {
  const { world, kinds } = await watched();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 60);
  const before = kinds().length;
  await world.simulator.silence('ovh3');
  await goesOn(world, 600);
  expect(world.simulator.requests.some(({ path }) => path === '/nodes/ovh3/replication')).toBe(true);
  // The simulated replication keeps real time: it is late here, whatever ovh3 does.
  const told = kinds().slice(before);
  expect(told.filter((kind) => kind !== 'replication-overdue')).toEqual([]);
});

test('answers that cannot be read break nothing and are no news', async () => {
  const { world, kinds } = await watched();
  world.simulator.haRound();
  await world.polls();
  const before = kinds().length;
  const html = { kind: 'answer', status: 200, reason: 'OK', body: '<html>login</html>' } as const;
  const odd = { kind: 'answer', status: 200, reason: 'OK', body: { data: [null, 7, { type: 'node' }, []] } } as const;
  for (const fault of [html, odd])
    for (const path of ['/cluster/ha', '/cluster/resources', '/cluster/tasks', '/nodes/'])
      world.simulator.onRequest({ method: 'GET', path, times: 6 }, fault);
  await goesOn(world, 60);
  expect(world.bot.poller.counts().get('off')?.broken).toBe(0);
  expect(
    kinds()
      .slice(before)
      .filter((kind) => /lost|failover|quorum/.test(kind)),
  ).toEqual([]);
});

test('a process that no longer leads writes nothing and ends its watch', async () => {
  const { world } = await watched();
  await world.polls();
  const broken: unknown[] = [];
  const { config, store } = world;
  const poller = new Poller({
    config,
    clusters: new Map([
      [
        'off',
        {
          name: 'off',
          observe: async (endpoint: string) => ({
            cluster: 'off',
            at: 1,
            via: 'ovh1',
            endpoint,
            status: 0,
            error: 'none',
          }),
        } as never,
      ],
    ]),
    pbs: new Map(),
    store: new Proxy(store, {
      get(target, name) {
        if (name === 'saveMonitoring') return async () => Promise.reject(new LostLead('another leads'));
        const value = Reflect.get(target, name);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    }),
    clock: world.clock,
    log: { error: () => undefined } as never,
    onNews: async () => undefined,
    onBroken: (error) => broken.push(error),
  });
  await expect(poller.poll('off')).rejects.toThrow(LostLead);
  await poller.stop();
});
