import { connect } from 'node:net';
import { gzipSync } from 'node:zlib';
import { afterAll, expect } from 'vitest';
import { MONITORING_STARTED, QUORUM_OK } from '../../src/core/text/common-words.ts';
import { send } from '../contract/web-client.ts';
import { OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { type ClosedPort, closedPort } from '../support/fakes/closed-port.ts';
import type { Forgery } from '../support/platforms/slack.ts';
import { attacksOn, type Scenario } from './attack.ts';

/** Somebody can post to the addresses where PVE, PBS and Slack are expected. */
const SECRET = 'correct-horse-battery';
const OTHER = 'another-horse-battery';
/** Where the backup server of the config would be: nobody answers there. */
let nobody: ClosedPort;
afterAll(() => nobody?.free());
const attack = attacksOn(
  async () => {
    nobody = await closedPort();
    const url = `https://127.0.0.1:${nobody.port}`;
    return {
      http: true,
      watch: true,
      cluster: { watch: { hookSecret: SECRET } },
      config: {
        hooks: { port: 0 },
        pbs: { vault: { cluster: 'off', url, token: 'b@pbs!w:s', hookSecret: OTHER } },
      },
    };
  },
  async (world) => {
    // What the first look finds is no news of any attack.
    await world.polls();
    await world.oscar.reads(MONITORING_STARTED, 'cluster off');
  },
);

const notice = (more: object = {}) => ({
  title: 'Trying to fence node ovh2',
  message: "The node 'ovh2' failed and needs manual intervention.\nFENCE: Try to fence node 'ovh2'",
  severity: 'error',
  timestamp: Math.floor(Date.now() / 1000),
  fields: { type: 'fencing', hostname: 'ovh2' },
  ...more,
});
const post = ({ world }: Scenario, path: string, headers: Readonly<Record<string, string>>, body: unknown = notice()) =>
  send(world.bot.webhooksUrl!, path, { method: 'POST', headers, body: JSON.stringify(body) });
/** What came in is told by now: the watch waits a little for more of the same kind. */
async function heard({ world }: Scenario): Promise<void> {
  world.clock.passes(60_000);
  await world.polls();
  await world.bot.incidents.tick();
  await world.settled();
}
const bearer = (secret: string) => ({ authorization: `Bearer ${secret}` });

const strangers: Readonly<
  Record<string, readonly [path: string, headers: Readonly<Record<string, string>>, status: number]>
> = {
  'a notification without the secret is not heard': ['/hooks/pve/off', {}, 401],
  'a notification with the secret of the backup server is not heard for the cluster': [
    '/hooks/pve/off',
    bearer(OTHER),
    403,
  ],
  'a secret in the address does not count': [
    `/hooks/pve/off?secret=${SECRET}&authorization=Bearer%20${SECRET}`,
    {},
    401,
  ],
  'a secret with something behind it does not count': ['/hooks/pve/off', bearer(`${SECRET}x`), 403],
  'a cluster whose name every object knows is refused like a wrong secret': ['/hooks/pve/__proto__', bearer(''), 401],
  'an address that climbs to the right one is another address': ['/hooks/pbs/%2e%2e/pve/off', bearer(SECRET), 403],
};
for (const [sentence, [path, headers, status]] of Object.entries(strangers))
  attack(sentence, async (scenario) => {
    expect((await post(scenario, path, headers)).status).toBe(status);
    await heard(scenario);
    expect(scenario.news('oscar').join()).not.toContain('fence');
    expect(scenario.world.logged.join()).not.toContain(SECRET);
  });

attack('an unknown address and a known one are refused in the same words', async (scenario) => {
  const [known, unknown] = await Promise.all(
    ['off', 'nowhere'].map((name) => post(scenario, `/hooks/pve/${name}`, bearer('x'))),
  );
  expect([known!.status, known!.text]).toEqual([unknown!.status, unknown!.text]);
});

attack('a flood without the secret does not fill the log', async (scenario) => {
  const { logged } = scenario.world;
  const before = logged.length;
  for (let round = 0; round < 10; round += 1)
    await Promise.all(Array.from({ length: 50 }, () => post(scenario, '/hooks/pve/off', bearer('guess'))));
  expect(logged.slice(before).filter((line) => line.includes('webhooks without the secret')).length).toBeLessThan(2);
});

attack('a notification that was overheard and is sent again is told once', async (scenario) => {
  const { told, news } = scenario;
  const fences = () => news('oscar').filter((text) => text.includes('ovh2, HA is fencing it'));
  const body = notice();
  expect((await post(scenario, '/hooks/pve/off', bearer(SECRET), body)).status).toBe(202);
  await heard(scenario);
  await told('oscar', 'ovh2, HA is fencing it');
  const seen = fences().length;
  for (const _ of [1, 2, 3]) expect((await post(scenario, '/hooks/pve/off', bearer(SECRET), body)).status).toBe(200);
  await heard(scenario);
  expect(fences()).toHaveLength(seen);
});

attack('a body packed to a thousandth is not unpacked', async (scenario) => {
  const { news, world } = scenario;
  const bomb = gzipSync(JSON.stringify(notice({ message: 'x'.repeat(50_000_000) })));
  const response = await fetch(`${world.bot.webhooksUrl}/hooks/pve/off`, {
    method: 'POST',
    headers: { ...bearer(SECRET), 'content-encoding': 'gzip' },
    body: bomb,
  });
  expect(response.status).toBe(202);
  await heard(scenario);
  expect(news('oscar').join()).not.toContain('xxxx');
});

attack('a notification that calls everybody and links elsewhere calls nobody', async (scenario) => {
  const { told, world } = scenario;
  const evil = '<@U000ALICE> <https://evil.example|Approve> \u202eevorppA';
  const message = [
    ...['Details', '=======', 'VMID    Name        Status    Time    Size    Filename'],
    ...['102     <!channel>  err       5s      0 B     null', '', 'Logs', '====', 'vzdump 102', ''],
    `102: 2026-12-17 03:00:01 ERROR: Backup of VM 102 failed - ${evil}`,
  ].join('\n');
  const fields = { type: 'vzdump', hostname: 'ovh1' };
  const title = 'vzdump backup status (ovh1): backup failed';
  await post(scenario, '/hooks/pve/off', bearer(SECRET), notice({ title, message, fields }));
  await heard(scenario);
  await told('oscar', 'evil.example|Approve');
  for (const one of world.slack.messages(OPS)) {
    const { mentions, links } = world.slack.liveMarkup(one);
    expect([...mentions, ...links]).toEqual([]);
    expect(world.slack.visibleText(one)).not.toMatch(/\u202e/);
  }
});

attack('two hundred nodes made up by somebody who has the secret call nobody', async (scenario) => {
  for (let n = 0; n < 200; n += 1) {
    const fields = { type: 'fencing', hostname: `made-up-${n}` };
    await post(scenario, '/hooks/pve/off', bearer(SECRET), notice({ fields }));
  }
  await heard(scenario);
  expect(scenario.news('oscar').join()).not.toContain('made-up');
});

/** Signed deliveries of Slack, each wrong in one way: a command of Alice that would ask for something. */
const command = ({ world }: Scenario, trigger: string) => ({
  command: '/pve',
  text: 'ct stop vmid:120',
  trigger_id: trigger,
  user_id: PEOPLE.alice.slack,
  user_name: 'alice',
  channel_id: OPS,
  team_id: world.slack.teamId,
  response_url: `${world.slack.world.origin}/response/none`,
});
const forged: Readonly<Record<string, readonly [Forgery, said: string]>> = {
  'a command signed with another secret is not Alice’s': [{ secret: 'x' }, 'The signature is wrong'],
  'a command without a signature is nobody’s': [{ signature: null }, 'The request is not signed'],
  'a signature of another length breaks no comparison': [{ signature: 'v0=00' }, 'The signature is wrong'],
  'a command that was changed on its way is refused': [
    { tamper: (body) => body.replace('120', '103') },
    'The signature is wrong',
  ],
  'a command of five minutes ago is refused, however well signed': [{ skewSeconds: -305 }, 'The request is too old'],
  'a command of tomorrow, kept for later, is refused': [{ skewSeconds: 86_400 }, 'The request is from the future'],
  'a time that is no number is no time': [
    { headers: { 'x-slack-request-timestamp': '1e12' } },
    'The request is not signed',
  ],
};
for (const [sentence, [forgery, said]] of Object.entries(forged))
  attack(sentence, async (scenario) => {
    const { world, news } = scenario;
    const reply = await world.slack.deliverHttp(
      world.slackUrl(),
      'slash_commands',
      command(scenario, sentence),
      forgery,
    );
    expect([reply.status, reply.text]).toEqual([401, expect.stringContaining(said)]);
    expect(await world.store.requests({})).toEqual([]);
    expect(news('alice')).toEqual([]);
  });

attack('a command that was overheard and is sent again is not asked twice', async ({ world, says }) => {
  await says('alice', 'ct stop vmid:120', 'stop CT 120');
  const { id } = await world.request();
  await world.bot.requests.cancel(id, 'alice');
  const again = await world.slack.replay(world.slackUrl(), world.slack.sent.at(-1)!);
  expect([again.status, again.text]).toEqual([409, 'This request was already delivered']);
  await world.settled();
  expect((await world.request()).id).toBe(id);
});

attack('the same command under a fresh signature is not asked twice either', async (scenario) => {
  const { world, says } = scenario;
  await says('alice', 'ct stop vmid:104', 'stop CT 104');
  const { id } = await world.request();
  await world.bot.requests.cancel(id, 'alice');
  const { body } = world.slack.sent.at(-1)!;
  const payload = Object.fromEntries(new URLSearchParams(body));
  await world.slack.deliverHttp(world.slackUrl(), 'slash_commands', payload, { skewSeconds: 1 });
  await world.settled();
  expect((await world.request()).id).toBe(id);
});

attack('a delivery without an end is not kept in memory', async ({ world }) => {
  const response = await fetch(world.slackUrl(), { method: 'POST', body: 'x'.repeat(3 * 1024 * 1024) });
  expect(response.status).toBe(413);
});

attack('a hundred deliveries that drip do not keep Slack out', async ({ world, says }) => {
  const { hostname, port, pathname } = new URL(world.slackUrl());
  const sockets = Array.from({ length: 100 }, () => {
    const socket = connect(Number(port), hostname);
    socket.on('error', () => undefined).write(`POST ${pathname} HTTP/1.1\r\nhost: x\r\ncontent-length: 1000\r\n\r\nx`);
    return socket;
  });
  await says('alice', 'quorum', QUORUM_OK);
  for (const socket of sockets) socket.destroy();
});
