import { Agent, request } from 'undici';
import { afterEach, describe, expect, test } from 'vitest';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { Observation } from '../../../src/core/alerts/news.ts';
import { serveWebhooks, type Webhooks } from '../../../src/monitoring/webhooks.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Webhooks over real HTTP: what comes in, what is refused, and what people read of it. */
const SECRET = 'correct-horse-battery';
const PBS_SECRET = 'another-horse-battery';
const cluster = {
  urls: ['https://127.0.0.1:8006'],
  token: 'bascule@pve!watch=00000000-0000-0000-0000-000000000000',
};
const config = configSchema.parse({
  clusters: { off: { ...cluster, watch: { hookSecret: SECRET } }, quiet: cluster },
  pbs: { vault: { cluster: 'off', url: 'https://127.0.0.1:8007', token: 'b@pbs!w:s', hookSecret: PBS_SECRET } },
});

let hooks: Webhooks | undefined;
let store: SqlStore | undefined;
let world: World;
afterEach(async () => {
  await hooks?.stop();
  await store?.close();
  hooks = store = undefined;
});

async function served(options: { leading?: () => boolean; hear?: (seen: Observation) => Promise<void> } = {}) {
  const heard: Observation[] = [];
  const logged: string[] = [];
  let now = 1_800_000_000_000;
  const log = (...words: unknown[]) => void logged.push(JSON.stringify(words));
  store ??= await openStore({ file: ':memory:' });
  await store.lead(() => undefined);
  hooks = await serveWebhooks({
    config,
    where: { host: '127.0.0.1', port: 0 },
    hear: async (seen) => void heard.push(seen),
    leading: () => true,
    store,
    clock: { now: () => now, wait: async () => undefined },
    log: { warn: log, error: log, info: log } as never,
    ...options,
  });
  return { hooks, heard, logged, passes: (ms: number) => (now += ms) };
}

const post = (path: string, body: string, secret: string | undefined = SECRET, more: RequestInit = {}) =>
  fetch(`${hooks!.url}${path}`, {
    method: 'POST',
    body,
    headers: secret === undefined ? {} : { authorization: `Bearer ${secret}` },
    ...more,
  });

describe('webhooks', () => {
  test('a webhook of a cluster or a Backup Server is accepted with its hookSecret, and handed on as it came', async () => {
    const { heard, hooks } = await served();
    expect((await post('/hooks/pve/off', '{"title":"é')).status).toBe(202);
    expect((await post('/hooks/pbs/vault?x=1', '{}', PBS_SECRET)).status).toBe(202);
    const common = { cluster: 'off', at: 1_800_000_000, via: 'webhook', status: 200 };
    expect(heard).toEqual([
      { ...common, endpoint: '/hooks/pve/off', data: '{"title":"é' },
      { ...common, endpoint: '/hooks/pbs/vault', data: '{}' },
    ]);
    expect(hooks.counts).toMatchObject({ taken: 0, unparseable: 2, refused: 0 });
  });

  test('a webhook is refused and counted if the hookSecret is missing, wrong or not configured', async () => {
    const { heard, logged, hooks } = await served();
    expect((await post('/hooks/pve/off', '{}', undefined, { headers: {} })).status).toBe(401);
    expect((await post('/hooks/pve/off', '{}', 'wrong')).status).toBe(403);
    expect((await post('/hooks/pve/off', '{}', PBS_SECRET)).status).toBe(403);
    expect((await post('/hooks/pve/off', '{}', `${SECRET}x`)).status).toBe(403);
    expect((await post('/hooks/pve/quiet', '{}', '')).status).toBe(401);
    expect((await post('/hooks/pve/quiet', '{}')).status).toBe(403);
    expect((await post('/hooks/pve/nowhere', '{}')).status).toBe(403);
    expect((await post('/', '{}')).status).toBe(403);
    expect(heard).toEqual([]);
    expect(hooks.counts.refused).toBe(8);
    expect(logged.join()).not.toContain(SECRET);
    expect(logged.join()).not.toContain('wrong');
  });

  test('a night of failed backups with long logs is taken as far as there is room, and again once it was told', async () => {
    const told = Promise.withResolvers<void>();
    await served({ hear: () => told.promise });
    const log = (n: number) => post('/hooks/pve/off', `${n}${'x'.repeat(2_900_000)}`).then(({ status }) => status);
    const answers: number[] = [];
    for (let n = 0; n < 25; n += 1) answers.push(await log(n));
    expect(answers.indexOf(503)).toBeGreaterThan(20);
    expect(answers.at(-1)).toBe(503);
    told.resolve();
    await expect.poll(() => log(99)).toBe(202);
  });

  test('the same one every few minutes is not folded for ever', async () => {
    const { heard, passes } = await served();
    for (let n = 0; n < 5; n += 1) {
      await post('/hooks/pve/off', '{}');
      passes(6 * 60_000);
    }
    expect(heard).toHaveLength(3);
  });

  test('the same one again is folded, and is news again after a while', async () => {
    const { heard, hooks, passes } = await served();
    await post('/hooks/pve/off', '{"a":1}');
    expect((await post('/hooks/pve/off', '{"a":1}')).status).toBe(200);
    await post('/hooks/pve/off', '{"a":2}');
    expect(heard).toHaveLength(2);
    expect(hooks.counts).toMatchObject({ unparseable: 2, repeated: 1 });
    passes(11 * 60_000);
    expect((await post('/hooks/pve/off', '{"a":1}')).status).toBe(202);
    expect(heard).toHaveLength(3);
  });

  test('a log of a megabyte is taken whole; what is larger than any is cut, said and still handed on', async () => {
    const { heard, hooks } = await served();
    expect((await post('/hooks/pve/off', 'x'.repeat(1_500_000))).status).toBe(202);
    expect(heard[0]!.data).toHaveLength(1_500_000);
    const status = await post('/hooks/pve/off', 'y'.repeat(8_000_000)).then(
      (response) => response.status,
      () => 413, // The rest of the body was still on its way when we hung up.
    );
    expect(status).toBe(413);
    expect(heard[1]!.data).toHaveLength(3 * 1024 * 1024);
    expect(hooks.counts).toMatchObject({ tooLarge: 1, unparseable: 1 });
  });

  test('only POST and PUT are taken', async () => {
    const { heard } = await served();
    const headers = { authorization: `Bearer ${SECRET}` };
    expect((await fetch(`${hooks!.url}/hooks/pve/off`, { headers })).status).toBe(405);
    expect((await post('/hooks/pve/off', '{}', SECRET, { method: 'PUT' })).status).toBe(202);
    expect(heard).toHaveLength(1);
  });

  test('that come while it stands by are kept, and told once when it leads', async () => {
    let leads = false;
    const { heard, hooks } = await served({ leading: () => leads });
    const body = JSON.stringify({ title: 'Test notification ', message: 'a\0b', fields: { type: 'test' } });
    expect((await post('/hooks/pve/off', body, 'wrong')).status).toBe(403);
    expect((await post('/hooks/pve/off', body)).status).toBe(202);
    expect((await post('/hooks/pve/off', body)).status).toBe(200);
    expect((await post('/hooks/pbs/vault', 'odd', PBS_SECRET)).status).toBe(202);
    expect(heard).toEqual([]);
    expect(hooks.counts).toMatchObject({ taken: 1, unparseable: 1, repeated: 1, refused: 1 });
    leads = true;
    await hooks.processStored();
    await hooks.processStored();
    expect(heard.map(({ endpoint, data }) => [endpoint, data]).toSorted()).toEqual([
      ['/hooks/pbs/vault', 'odd'],
      ['/hooks/pve/off', body],
    ]);
    expect((await post('/hooks/pve/off', body, 'wrong', { method: 'PUT' })).status).toBe(403);
    expect((await post('/hooks/pve/off', body)).status).toBe(200);
    expect(heard).toHaveLength(2);
  });

  test('are answered before anything comes of them, and stop waits for what does', async () => {
    let finish = () => {};
    const work = new Promise<void>((resolve) => (finish = resolve));
    await served({ hear: () => work });
    expect((await post('/hooks/pve/off', '{}')).status).toBe(202);
    let stopped = false;
    const stopping = hooks!.stop().then(() => (stopped = true));
    await new Promise((resolve) => setImmediate(resolve));
    expect(stopped).toBe(false);
    finish();
    await stopping;
    hooks = undefined;
  });

  test('a failed backup that is notified is told, one that cannot be read too, and the next look asks afresh', async () => {
    world = await openTestWorld({ watch: true, simulator: { speed: 1 } });
    const { poller } = world.bot;
    await world.polls();
    await served({ hear: (seen) => poller.hear({ ...seen, at: world.clock.now() / 1000 }) });
    const { simulator } = world;
    const before = simulator.requests.length;
    await post('/hooks/pve/off', 'mail from a matcher with a body template that is no JSON');
    await post(
      '/hooks/pve/off',
      JSON.stringify({
        v: 1,
        cluster: 'off',
        severity: 'error',
        timestamp: Math.floor(world.clock.now() / 1000),
        title: 'Trying to fence node ovh2',
        message: "The node 'ovh2' failed and needs manual intervention.\nFENCE: Try to fence node 'ovh2'",
        fields: { type: 'fencing', hostname: 'ovh2' },
      }),
    );
    await hooks!.stop();
    hooks = undefined;
    await world.alice.reads('ovh2');
    const known = await world.store.loadMonitoring('off');
    expect(known?.untaken).toEqual([]);
    expect(JSON.stringify(known?.memory)).toContain('notification');
    await world.polls();
    expect(simulator.requests.slice(before).map(({ path }) => path)).toContain('/cluster/tasks');
  });
});

describe('from the node to the card', () => {
  const open = async () => {
    world = await openTestWorld({
      watch: true,
      simulator: { speed: 1 },
      config: { hooks: { port: 0 } },
      cluster: { watch: { hookSecret: SECRET } },
    });
    world.simulator.notifyTo(`${world.bot.webhooksUrl}/hooks/pve/off`, SECRET);
    // The buttons of an alert about missing backups would be checked with requests of their own.
    world.simulator.backups.addRunOfEachJob();
    world.simulator.haRound();
    await world.polls();
    // The first look is over.
    world.clock.passes(180_000);
    world.tasks.passes(180_000);
    return world;
  };
  const asked = (since: number) => world.simulator.requests.slice(since).map(({ path }) => path);
  const cards = (text: string) => world.alice.sees().filter((card) => card.includes(text));

  test('a webhook posts a failed backup before the next poll, which does not post it again', async () => {
    const { simulator, alice, clock, polls } = await open();
    simulator.onTask({ type: 'vzdump' }, { fail: 'zstd: No space left on device', stage: 'writing' });
    const before = simulator.requests.length;
    await backUp(simulator, 102);
    await alice.reads('102', 'No space left on device');
    expect(asked(before).filter((path) => path.includes('/tasks'))).toEqual([]);
    const told = cards('No space left on device').length;
    for (let look = 0; look < 3; look += 1) {
      await polls();
      clock.passes(10_000);
    }
    expect(asked(before)).toContain('/cluster/tasks');
    expect(cards('No space left on device')).toHaveLength(told);
    expect(told).toBe(1);
  });

  test('a dead node is told at the first look after it, also when it wrote a sign of life since the one before', async () => {
    const { simulator, tasks, clock, polls, alice, store } = await open();
    simulator.haRound();
    await polls();
    for (const each of [clock, tasks]) each.passes(10_000);
    simulator.haRound();
    await simulator.unplug('ovh2');
    for (const each of [clock, tasks]) each.passes(3000);
    await polls();
    await alice.seesAlert('node-lost', 'ovh2');
    expect((await store.incidents({ states: ['open'] })).map(({ key }) => key)).toContain('node/ovh2');
    expect(cards('NO ANSWER')).toEqual([]);
  });

  test('a dead node is told when HA says so, with the guests it had', async () => {
    const { simulator, tasks, alice, store } = await open();
    await simulator.unplug('ovh2');
    for (let round = 0; round < 14; round += 1) {
      tasks.passes(10_000);
      simulator.haRound();
    }
    await alice.reads('Node FENCED: ovh2', 'HA tries to recover on other nodes: 103 nutrition');
    const keys = (await store.incidents({ states: ['open', 'resolved'] })).map(({ key }) => key);
    expect(keys.filter((key) => key.startsWith('node/'))).toEqual(['node/ovh2']);
  });

  test('a replication that keeps failing is told with its cause, and the test button is no alert', async () => {
    const { simulator, tasks, alice, store } = await open();
    simulator.pressTest('chatops');
    simulator.world.state.storages.get('local-zfs')!.nodes = ['ovh1', 'ovh2', 'ovh4'];
    for (let failures = 0; failures < 3; failures += 1) {
      tasks.passes(1_800_000);
      simulator.replicationRound();
    }
    await alice.reads('103-0', "storage 'local-zfs' is not available on node 'ovh3'");
    const found = await store.incidents({ states: ['open', 'resolved'] });
    expect(found.map(({ kind }) => kind)).not.toContain('test');
    expect(JSON.stringify(await store.loadMonitoring('off'))).toContain('"heard"');
  });
});

/** As a job of the node does it. */
async function backUp(simulator: World['simulator'], vmid: number): Promise<void> {
  const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
  const { statusCode } = await request(`${simulator.url('ovh1')}/api2/json/nodes/ovh1/vzdump`, {
    method: 'POST',
    dispatcher,
    headers: {
      authorization: `PVEAPIToken=${simulator.token('root@pam!root')}`,
      'content-type': 'application/x-www-form-urlencoded',
    },
    body: `vmid=${vmid}&storage=backups&compress=zstd`,
  });
  await dispatcher.close();
  expect(statusCode).toBe(200);
}
