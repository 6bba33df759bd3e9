import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { BACKUP_FAILED, NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { OPS, openWorld, type World } from '../../support/fakes/bot-world.ts';
import { withWording } from '../../support/fakes/wording.ts';
import { type Loopback, listen } from '../../support/platforms/loopback.ts';
import { STAND_IN_NAMES, type StandInName, startPagerService } from '../../support/platforms/pager-services.ts';

/** Chat wakes nobody: services that do are called for critical alerts. */

let world: World;
let service: Loopback;
let got: Record<string, unknown>[];
let answers: number;
let headers: Record<string, string>;

beforeEach(async () => {
  got = [];
  answers = 200;
  headers = {};
  service = await listen(({ body }) => {
    if (String(body).includes('unwelcome')) return { status: 400 };
    if (answers < 300) got.push(JSON.parse(String(body)));
    return { status: answers, headers };
  });
});
afterEach(async () => {
  await world.close();
  await service.close();
});

const open = (pager: Record<string, unknown> = {}) =>
  openWith({ phone: { url: `http://127.0.0.1:${service.port}/a-marked-key`, ...pager } });

async function start(name: StandInName) {
  const standIn = await startPagerService(name);
  onTestFinished(standIn.close);
  return { name, ...standIn };
}

async function openWith(pagers: Record<string, object>) {
  world = await openWorld({
    automations: [],
    simulator: { speed: 0 },
    config: { pagers },
    cluster: { alerts: [{ slack: OPS }] },
  });
  await world.bot.incidents.take('off', []);
  world.clock.passes(180_000);
}

const lost = (more: Partial<News> = {}): News =>
  withWording({
    kind: 'node-lost',
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    phase: 'opens',
    node: 'ovh2',
    at: world.clock.now() / 1000,
    text: `${NODE_UNREACHABLE}: ovh2\nIts guests may still run: do not start them elsewhere.`,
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
      title: expect.stringContaining(`${NODE_UNREACHABLE}: ovh2`),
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
    lost({ kind: 'backup-failed', severity: 'error', incident: 'backup/nightly', text: `${BACKUP_FAILED}: 117` }),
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
  await world.alice.reads('Test alert posted to 2 places', 'pager phone: it answered HTTP 200');
  expect(got.map(({ state }) => state)).toEqual(['alerting', 'ok']);
  answers = 401;
  await world.alice.says('alert test severity:critical');
  await world.alice.reads('pager phone: not posted, it answered HTTP 401');
});

const back = () => lost({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' });
const failedBackup = (text = `${BACKUP_FAILED}: 117`) =>
  lost({ kind: 'backup-failed', severity: 'error', incident: 'backup/nightly', node: undefined, text });
async function waitFor(ms: number) {
  world.clock.passes(ms);
  await world.bot.pagers.pass();
}

test('every service gets the alarm with a link, and its acknowledgement and end quietly under titles of their own', async () => {
  const services = await Promise.all(STAND_IN_NAMES.map(start));
  await openWith(Object.fromEntries(services.map(({ name, settings }) => [name, settings])));
  await world.bot.incidents.take('off', [lost({ text: `${lost().text}\nNext: {root}quorum` })]);
  await world.settled();
  await take();
  const [incident] = await world.store.incidents({ states: ['open'] });
  await world.bot.incidents.acknowledge(incident!.id, 'oscar');
  await take();
  await take(back());
  for (const { name, delivered } of services) {
    expect(
      delivered.map(({ text }) => text.split('\n')[0]),
      name,
    ).toEqual([`${NODE_UNREACHABLE}: ovh2`, `Acknowledged: ${NODE_UNREACHABLE}: ovh2`, 'Resolved: ovh2 is back']);
    expect(delivered[0]?.text, name).toContain(`elsewhere.\nNext: /pve quorum\nAlert ${incident!.id} · cluster off`);
    expect(delivered.at(-1)?.link, name).toMatch(/^https:.*slack/);
    if (name === 'mattermost' || name === 'teams') continue;
    expect(
      delivered.map(({ isLoud }) => isLoud),
      name,
    ).toEqual([true, false, false]);
  }
});

test('a chat gets errors too, worse news as a new message, and only the kinds and hours that it wants', async () => {
  const [all, nodes, asleep] = [await start('telegram'), await start('mattermost'), await start('teams')];
  await openWith({
    all: all.settings,
    nodes: { ...nodes.settings, kinds: ['node-*'] },
    asleep: { ...asleep.settings, quiet: { from: '08:00', to: '12:00' } },
  });
  const titles = ({ delivered }: typeof all) => delivered.map(({ text }) => text.split('\n')[0]);
  await take(failedBackup());
  await waitFor(60_000);
  await take({ ...failedBackup(`${BACKUP_FAILED} again: 117`), severity: 'critical', phase: 'goes-on' });
  await take(lost());
  expect(titles(all)).toEqual([
    `${BACKUP_FAILED}: 117`,
    `WORSE: ${BACKUP_FAILED} again: 117`,
    `${NODE_UNREACHABLE}: ovh2`,
  ]);
  expect(titles(nodes)).toEqual([`${NODE_UNREACHABLE}: ovh2`]);
  expect(titles(asleep)).toEqual([]);
  await waitFor(4 * 3_600_000);
  expect(titles(asleep)).toEqual([`${BACKUP_FAILED} again: 117`, `${NODE_UNREACHABLE}: ovh2`]);
});

test('Matrix shows a repeated call once, and an alert that comes back twice', async () => {
  const { settings, delivered, faults } = await start('matrix');
  await openWith({ room: settings });
  faults.losesAnswers = true;
  await take(lost());
  faults.losesAnswers = false;
  await waitFor(60_000);
  expect(delivered).toHaveLength(1);
  await take(back());
  await take(lost({ startedAt: world.clock.now() / 1000 }));
  expect(delivered.map(({ isLoud }) => isLoud)).toEqual([true, false, true]);
});

test('a service that asks for a pause gets it, the channel hears of that at once, and the end still arrives', async () => {
  await open();
  [answers, headers] = [429, { 'retry-after': '600' }];
  await take(lost());
  answers = 200;
  await take(back());
  await waitFor(500_000);
  await world.settled();
  expect(got).toEqual([]);
  expect(world.oscar.sees().join('\n')).toContain('it answered HTTP 429 and asks to wait 10 min');
  await waitFor(100_000);
  expect(got.map(({ state }) => state)).toEqual(['ok']);
});

test('an alert that the service refuses holds up no other', async () => {
  await open({ severity: 'error' });
  await take(lost({ text: `${NODE_UNREACHABLE}: unwelcome` }), failedBackup());
  await waitFor(60_000);
  expect(got.map(({ title }) => title)).toEqual([`${BACKUP_FAILED}: 117`]);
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
