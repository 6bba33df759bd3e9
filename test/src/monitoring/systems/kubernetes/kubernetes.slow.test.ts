import { expect, onTestFinished, test } from 'vitest';
import { aPod, PASSWORD } from '../../../../support/fakes/kubernetes.ts';
import { startPostgres } from '../../../../support/fakes/postgres.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';
import { runClusterFor } from '../../monitored-world.ts';
import { configured, looping, oneNamespace, openKubernetes, watched } from './kubernetes-driver.ts';

test('a token for one namespace monitors that one, and the rest is unknown', async () => {
  const api = await openKubernetes();
  api.instead = oneNamespace;
  const seen = watched(api);
  await seen.minutes(17);
  expect(seen.news).toEqual([]);
  expect(seen.report()).toMatchObject({
    state: '1 pod OK, nodes unknown',
    unknown: ['Nodes, snapshots: the token has no right to read this'],
    lines: expect.arrayContaining(['Only pods in shop are monitored.']),
  });
});

test('an API that falls silent resolves nothing; taking it out of the config ends all', async () => {
  const api = await openKubernetes();
  api.lists.pods = [aPod('web', looping)];
  const seen = watched(api);
  await seen.minutes(16);
  api.instead = (_, response) => response.writeHead(503).end();
  await seen.minutes(20);
  expect(seen.titles()).toEqual(['Kubernetes pods FAIL: shop/web', 'Kubernetes CANNOT be read']);
  seen.limits.systems.hasKubernetes = false;
  await seen.minutes(1);
  expect(seen.news.slice(2).map(({ phase }) => phase)).toEqual(['ends', 'ends']);
  expect(seen.report()).toBeUndefined();
});

test('the bot posts a crash loop once, also over a restart, resolves it, and keeps neither token nor password', async () => {
  const api = await openKubernetes();
  const world = await openTestWorld({
    watch: true,
    automations: [],
    simulator: { speed: 1 },
    cluster: { systems: configured(api).systems },
  });
  await runClusterFor(world, 6, 2);
  api.lists.pods = [aPod('web', looping)];
  await runClusterFor(world, 18, 2);
  await world.vera.reads('Kubernetes pods FAIL: shop/web', 'OOMKilled');
  await world.restart();
  await runClusterFor(world, 2, 2);
  expect(world.vera.sees().filter((text) => text.includes('pods FAIL'))).toHaveLength(1);
  await world.alice.says('system show kubernetes');
  await world.alice.reads('API certificate');
  const kept = JSON.stringify([await world.store.loadMonitoring('off'), world.logged, world.alice.sees()]);
  for (const secret of [api.token, PASSWORD]) expect(kept).not.toContain(secret);
  api.lists.pods = [aPod('web')];
  await runClusterFor(world, 4, 2);
  await world.vera.reads('Resolved', 'shop/web');
  expect(api.requests.filter((line) => !line.startsWith('GET '))).toEqual([]);
});

test('with spread, the owner of the cluster reads its Kubernetes, and the leader shows it', async ({ skip }) => {
  const api = await openKubernetes();
  const postgres = (await startPostgres()) ?? skip('there is no PostgreSQL');
  onTestFinished(() => postgres.stop());
  const world = await openTestWorld({
    watch: true,
    automations: [],
    store: { url: await postgres.fresh() },
    polls: 'always',
    config: { spread: true },
    cluster: { systems: configured(api).systems },
  });
  const states = async () => {
    world.clock.passes(10_000);
    return (await world.bot.incidents.systems('off'))?.map(({ state }) => state);
  };
  await expect.poll(states, { timeout: 30_000, interval: 200 }).toContain('OK, 3 nodes, 1 pod');
});
