import { afterEach, beforeEach, expect, test } from 'vitest';
import { configSchema } from '../../src/config/schema.ts';
import type { News } from '../../src/core/news.ts';
import { OPS, openWorld, type World } from '../support/fakes/bot-world.ts';
import { type Loopback, listen } from '../support/platforms/loopback.ts';

/** Chat wakes nobody: services that do are called for critical alerts. */

let world: World;
let service: Loopback;
let got: Record<string, unknown>[];
let answers: number;

beforeEach(async () => {
  got = [];
  answers = 200;
  service = await listen(({ body }) => {
    if (answers < 300) got.push(JSON.parse(String(body)));
    return { status: answers };
  });
});
afterEach(async () => {
  await world.close();
  await service.close();
});

async function open(pager: Record<string, unknown> = {}) {
  world = await openWorld({
    automations: [],
    simulator: { speed: 0 },
    config: { pagers: { phone: { url: `http://127.0.0.1:${service.port}/a-marked-key`, ...pager } } },
    cluster: { alerts: [{ slack: OPS }] },
  });
  await world.bot.incidents.take('off', []);
  world.clock.passes(180_000);
}

const lost = (more: Partial<News> = {}): News => ({
  kind: 'node-lost',
  severity: 'critical',
  cluster: 'off',
  incident: 'node/ovh2',
  phase: 'opens',
  node: 'ovh2',
  at: world.clock.now() / 1000,
  text: 'Node UNREACHABLE: ovh2\nIts guests may still run: do not start them elsewhere.',
  ...more,
});
async function take(...news: News[]) {
  await world.bot.incidents.take('off', news);
  await world.bot.pagers.pass();
}

test('a critical alert calls once, and the service hears that somebody took it up and that it is over', async () => {
  await open({ fields: { topic: 'night', priority: 5 } });
  await take(lost());
  await world.bot.pagers.pass();
  expect(got).toEqual([
    expect.objectContaining({
      state: 'alerting',
      title: expect.stringContaining('Node UNREACHABLE: ovh2'),
      message: expect.stringContaining('do not start them elsewhere'),
      severity: 'critical',
      cluster: 'off',
      topic: 'night',
      priority: 5,
    }),
  ]);
  const [incident] = await world.store.incidents({ states: ['open'] });
  await world.bot.incidents.acknowledge(incident!.id, 'oscar');
  await take();
  await take(lost({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  expect(got.map(({ state, id }) => [state, id])).toEqual(
    ['alerting', 'acknowledged', 'ok'].map((state) => [state, incident!.id]),
  );
  // The end of it must not ring.
  expect(got.map(({ priority }) => priority)).toEqual([5, undefined, undefined]);
});

test('what is only an error, silenced or snoozed wakes nobody', async () => {
  await open();
  await take(
    lost({ kind: 'backup-failed', severity: 'error', incident: 'backup/nightly', text: 'Backup FAILED: 117' }),
  );
  answers = 500;
  await take(lost());
  const critical = (await world.store.incidents({ states: ['open'] })).find(({ severity }) => severity === 'critical');
  await world.bot.incidents.snooze(critical!.id, 'oscar', world.clock.now() + 3_600_000, 'known');
  answers = 200;
  world.clock.passes(60_000);
  await world.bot.pagers.pass();
  expect(got).toEqual([]);
  world.clock.passes(3_600_000);
  await world.bot.pagers.pass();
  expect(got.map(({ state }) => state)).toEqual(['alerting']);
});

test('a call that did not arrive is repeated, and the channel hears of it without the secret address', async () => {
  await open();
  answers = 503;
  await take(lost());
  for (let n = 0; n < 3; n++) {
    world.clock.passes(60_000);
    await world.bot.pagers.pass();
  }
  await world.settled();
  const said = world.oscar.sees().join('\n');
  expect(said).toContain('Pager NOT reached: phone');
  expect(said).toContain('A critical alert may wake nobody: it answered HTTP 503.');
  expect(said).not.toContain('a-marked-key');
  answers = 202;
  world.clock.passes(60_000);
  await world.bot.pagers.pass();
  await world.settled();
  expect(got).toHaveLength(1);
  expect(world.oscar.sees().join('\n')).toContain('Resolved: pager phone is reached again');
});

test('with a routing key the call is an event of PagerDuty', async () => {
  await open({ fields: { routing_key: 'R0UTE' } });
  await take(lost());
  expect(got).toEqual([
    {
      routing_key: 'R0UTE',
      event_action: 'trigger',
      dedup_key: expect.stringMatching(/^bascule\/off\/\w+$/),
      payload: expect.objectContaining({
        summary: expect.stringContaining('ovh2'),
        source: 'off',
        severity: 'critical',
      }),
    },
  ]);
});

test('a critical test alert rings too, and says so', async () => {
  await open();
  await world.alice.says('alert test severity:critical');
  await world.alice.reads('Test alert posted to 2 places', 'pager phone');
  expect(got.map(({ state }) => state)).toEqual(['alerting', 'ok']);
  answers = 401;
  await world.alice.says('alert test severity:critical');
  await world.alice.reads('pager phone: NOT posted, it answered HTTP 401');
});

test('an address without TLS is refused: alerts name guests and nodes', () => {
  const read = (url: string) => configSchema.safeParse({ clusters: {}, pagers: { phone: { url } } }).success;
  expect(['https://ntfy.sh', 'http://127.0.0.1:80/x', 'http://ntfy.sh', 'ntfy.sh'].map(read)).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
