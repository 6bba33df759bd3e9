import { expect, test } from 'vitest';
import { type MemoryForMetrics, metricsText } from '../../../src/health/metrics.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { serve } from './health-server.ts';

test('/metrics tells Prometheus about requests, runs, webhooks, messages and polls', async () => {
  const secret = 'correct-horse-battery';
  const world = await openTestWorld({
    simulator: { speed: 0 },
    config: { hooks: { port: 0 } },
    cluster: { watch: { hookSecret: secret } },
  });
  const hook = `${world.bot.webhooksUrl}/hooks/pve/off`;
  world.simulator.notifyTo(hook, secret);
  world.simulator.notifyTo(`${hook}"}\nbascule_leading 7`, 'wrong');
  await world.oscar.says('backup run 102');
  await world.oscar.runsIt('back up CT 102');
  await world.becomes('done', 'backup run');
  await world.settled();
  await world.bot.poller.poll('off');
  const get = await serve({
    ready: async () => true,
    status: () => world.bot.status(),
    metrics: () => world.bot.metrics(),
  });
  const { status, type, text } = await get('/metrics');
  expect([status, type]).toEqual([200, 'text/plain; version=0.0.4; charset=utf-8']);
  const lines = text.split('\n');
  expect(lines).toContain('bascule_leading 1');
  expect(lines).toContain('bascule_requests{cluster="off",command="backup run",state="done"} 1');
  expect(lines).toContain('bascule_votes{kind="confirm"} 1');
  expect(lines).toContain('bascule_commands_total{command="backup run"} 1');
  expect(lines).toContain('bascule_runs{cluster="off",state="done"} 1');
  expect(lines).toContain('bascule_runs{cluster="off",state="in-doubt"} 0');
  expect(lines.filter((line) => line.startsWith('bascule_webhooks_total'))).toEqual([
    'bascule_webhooks_total{result="taken"} 1',
    'bascule_webhooks_total{result="unparseable"} 0',
    'bascule_webhooks_total{result="too-large"} 0',
    'bascule_webhooks_total{result="repeated"} 0',
    'bascule_webhooks_total{result="refused"} 1',
    'bascule_webhooks_total{result="turned-away"} 0',
  ]);
  expect(lines).toContain('bascule_outbox_backlog 0');
  expect(lines).toContain('# TYPE bascule_polls_total counter');
  expect(lines).toContain('bascule_polls_total{cluster="off"} 1');
  expect(text).toMatch(/^bascule_deliveries_total\{platform="slack"\} [1-9]/m);
  expect(text).toMatch(/^bascule_poll_lag_seconds\{cluster="off"\} \d/m);
  expect((await get('/healthz')).text).toBe('ok\nundelivered messages: 0\ndead letters: 0\n');
});

const NOW = 1_800_000_000;
const told = async (memory?: MemoryForMetrics) => {
  const none = new Map<string, number>();
  const counts = { looks: 3, missed: 1, seenAt: (NOW - 10) * 1000, lag: 250, broken: 0, news: 2 };
  return metricsText({
    store: {
      counts: async () => ({ requests: [], votes: [], backlog: 2, waitingSince: (NOW - 60) * 1000 }),
      incidents: async () => [],
    },
    outbox: { counts: { delivered: none, failed: none, elsewhere: none } },
    clock: { now: () => NOW * 1000 },
    leading: () => false,
    watch: { counts: () => new Map([['off', counts]]), memory: () => memory },
  });
};

test('metrics tell the age of each replica and backup, and how many votes are to spare', async () => {
  const text = await told({
    world: {
      syncs: {
        '103-0': { guest: 103, target: 'ovh3', lastSync: NOW - 120, at: NOW },
        '104-0': { guest: 104, target: 'ovh3', lastSync: NOW - 9000, at: NOW - 8000 },
        '105-0': { guest: 105, target: 'ovh3', lastSync: 300, at: NOW },
      },
      guests: { 103: { vmid: 103, node: 'ovh1', status: 'running', tags: [] } },
    },
    parts: {
      replication: { jobs: { '103-0': {}, '105-0': {} } },
      'backup coverage': { good: { 103: 500, 999: 1 } },
      ha: { nodes: { ovh1: { online: true }, ovh2: { online: true }, ovh3: { online: false }, ovh4: {} } },
      votes: { expected: { ovh1: 1, ovh2: 1, ovh3: 1, ovh4: 1 } },
      qdevice: { qdevice: {}, open: {} },
    },
  });
  expect(text).toContain('bascule_replication_age_seconds{cluster="off",job="103-0",vmid="103",target="ovh3"} 120\n');
  // One was removed, the other never ran.
  expect(text).not.toMatch(/10[45]-0/);
  expect(text).toContain('bascule_backup_last_good_timestamp_seconds{cluster="off",vmid="103"} 500\n');
  expect(text).not.toContain('vmid="999"');
  expect(text).toContain('bascule_quorum_margin_votes{cluster="off"} 0\n');
  expect(text).toContain('bascule_poll_lag_seconds{cluster="off"} 0.25\n');
  expect(text).toContain('bascule_poll_age_seconds{cluster="off"} 10\n');
  expect(text).toContain('bascule_outbox_oldest_seconds 60\n');
});

test('metrics leave out what nobody knows', async () => {
  for (const memory of [undefined, { world: { syncs: {}, guests: {} }, parts: { ha: 'odd', quorum: { votes: 3 } } }]) {
    const text = await told(memory);
    expect(text).not.toMatch(/quorum_margin|replication_age|backup_last_good/);
    expect(text).toContain('bascule_polls_total{cluster="off"} 3\n');
  }
});
