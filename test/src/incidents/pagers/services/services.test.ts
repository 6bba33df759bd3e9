import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClusterCertificates } from '../../../../../adapters/simulator/certificate.ts';
import { configRemarks } from '../../../../../src/config/remarks.ts';
import { configSchema } from '../../../../../src/config/schema.ts';
import { pagerSchema } from '../../../../../src/config/schema-pagers.ts';
import { callPager } from '../../../../../src/incidents/pager-call.ts';
import { buildPagerMessage } from '../../../../../src/incidents/pagers/message.ts';
import type { PagerMessage } from '../../../../../src/incidents/pagers/services/format.ts';
import { codeBlocksOf, fitMessage } from '../../../../../src/incidents/pagers/services/text.ts';
import { startProxy } from '../../../../support/fakes/proxy.ts';
import { type Answer, listen, type Received } from '../../../../support/platforms/loopback.ts';
import {
  BOT_TOKEN,
  PAGER_PASSWORD,
  PAGER_TOKEN,
  STAND_IN_NAMES,
  type StandInName,
  startPagerService,
} from '../../../../support/platforms/pager-services.ts';

/** One call to each service: what it takes, how it is logged in to, and how its answer is read. */

const PAGE: PagerMessage = {
  id: 'k3f9',
  callId: 'first',
  state: 'alerting',
  round: 0,
  title: 'Backup FAILED: 102 wiki',
  tone: 'bad',
  lines: ['No space left on device.', 'Next: ssh root@ovh1'],
  code: [],
  footer: 'Alert k3f9 · cluster off',
  severity: 'critical',
  cluster: 'off',
  at: Date.UTC(2027, 0, 13),
};

const send = (settings: object, page: Partial<PagerMessage> = {}) =>
  callPager(pagerSchema.parse(settings), { ...PAGE, ...page }, { now: PAGE.at });

async function start(name: StandInName) {
  const service = await startPagerService(name);
  onTestFinished(service.close);
  return service;
}

async function answering(answer: (request: Received) => Answer): Promise<string> {
  const { port, close } = await listen(answer);
  onTestFinished(close);
  return `http://127.0.0.1:${port}`;
}

test.each(STAND_IN_NAMES)('%s takes a huge alert, and its next step is not what is cut', async (name) => {
  const { settings, delivered } = await start(name);
  const lines = [...Array.from({ length: 300 }, () => '"<界 @a'.repeat(20)), 'Next: keep ovh2 OFF'];
  const result = await send(settings, { title: '界'.repeat(2000), lines, stepIndex: 300, code: lines });
  expect(result).toMatchObject({ isTaken: true });
  expect(delivered[0]?.text).toMatch(/Next: keep ovh2 OFF\n… \d+ more lines · Alert k3f9/);
});

test('commands that must not be pasted together stay blocks of their own, and none is sent without its end', () => {
  const code = ['zfs list', '# It overwrites.\npvesr enable 103-0', `mv a b &&\n${'x'.repeat(590)}`];
  const card = { title: 'Back', tone: 'warning', lines: Array.from({ length: 4 }, () => 'x'.repeat(500)), code };
  const sources = { pager: 'phone', incident: { id: 'k3f9' }, call: { state: 'alerting' }, card, root: '/pve ' };
  expect(codeBlocksOf(fitMessage(buildPagerMessage(sources as never)))).toEqual(code.slice(0, 2));
});

test.each(['telegram', 'matrix', 'mattermost', 'teams'] as const)(
  'in %s the words of a guest mention nobody and link nowhere',
  async (name) => {
    const { settings, delivered } = await start(name);
    const words =
      '@room @channel _@all <!here> [pay](https://example.org) <https://example.org|pay> <a href="https://example.org">';
    await send(settings, { title: words, lines: [words, ...PAGE.lines], code: ['```', words] });
    expect(delivered[0]?.mentioned ?? []).toEqual([]);
    expect(delivered[0]?.link).toBeUndefined();
    expect(delivered[0]?.text).toContain('Next: ssh root@ovh1');
  },
);

test.each([
  ['telegram', '@alice'],
  ['matrix', '@alice:example.org'],
  ['matrix', '@room'],
  ['mattermost', '@channel'],
] as const)('in %s, %s of the config is mentioned by an alarm, and not by its end', async (name, mention) => {
  const { settings, delivered } = await start(name);
  await send({ ...settings, mentions: [mention] });
  await send({ ...settings, mentions: [mention] }, { state: 'ok', callId: 'second' });
  expect(delivered.map(({ mentioned }) => mentioned)).toEqual([[mention], []]);
});

test('a login works as a header, as user and password in the address, and as a parameter', async () => {
  const ntfy = await start('ntfy');
  const gotify = await start('gotify');
  const fields = { topic: 'night', priority: '5' };
  const results = [
    await send({ url: ntfy.origin, fields }),
    await send({ url: ntfy.origin.replace('//', `//bot:${encodeURIComponent(PAGER_PASSWORD)}@`), fields }),
    await send({ url: `${ntfy.origin}?auth=${Buffer.from(`Bearer ${PAGER_TOKEN}`).toString('base64url')}`, fields }),
    await send({ url: `${gotify.origin}/message`, headers: { 'X-Gotify-Key': PAGER_TOKEN } }),
    await send({ url: `${gotify.origin}/message?token=wrong` }),
  ];
  expect(results.map(({ says }) => says)).toEqual([
    'it answered HTTP 403 "forbidden"',
    'it answered HTTP 200 "message W3KstzbOeeaG"',
    'it answered HTTP 200 "message W3KstzbOeeaG"',
    'it answered HTTP 200 "message 25"',
    'it answered HTTP 401 "Unauthorized: you need to provide a valid access token"',
  ]);
});

test('a plain webhook gets the JSON that was released, also at an address that looks like another service', async () => {
  const bodies: unknown[] = [];
  const origin = await answering(({ body }) => {
    bodies.push(JSON.parse(String(body)));
    return { status: 200, text: `<html>${'thanks '.repeat(100_000)}` };
  });
  const fields = { team: 'ops', priority: 3 };
  const results = [
    await send({ url: `${origin}/hooks/${PAGER_TOKEN}`, fields }, { link: 'https://example.org' }),
    await send({ service: 'webhook', url: `${origin}/message?token=1`, fields }),
  ];
  expect(results.map(({ isTaken }) => isTaken)).toEqual([true, true]);
  const json = {
    id: 'k3f9',
    state: 'alerting',
    title: PAGE.title,
    message: PAGE.lines.join('\n'),
    severity: 'critical',
    cluster: 'off',
    at: '2027-01-13T00:00:00.000Z',
    ...fields,
  };
  expect(bodies).toEqual([json, json]);
});

test('a service that repeats the request gives no secret away', async () => {
  const echoes = [
    ({ path, query }: Received) => `Cannot POST ${path}?${query.toString()}`,
    ({ path }: Received) => `no route for ${encodeURIComponent(path)}, or ${path.slice(0, 24)}...`,
    ({ headers }: Received) => JSON.stringify([headers.authorization, headers['x-key'], PAGER_PASSWORD]),
    ({ body }: Received) => String(body).slice(-60),
  ];
  for (const echo of echoes) {
    const origin = await answering((request) => ({ status: 404, text: echo(request) }));
    const url = `${origin.replace('//', `//bot:${encodeURIComponent(PAGER_PASSWORD)}@`)}/bot${BOT_TOKEN}?sig=marked%2Fa`;
    const { says } = await send({ url, headers: { 'X-Key': 'marked-header' }, fields: { key: 'marked-field' } });
    expect(says).toContain('[secret]');
    expect(says).not.toMatch(/marked|Ym90/);
  }
});

test.each([
  [{ status: 200, json: { ok: false, error: 'no such team' } }, 'HTTP 200 "no such team"'],
  [{ status: 200, json: { status: 'error', message: 'quota' } }, 'HTTP 200 "quota"'],
  [
    { status: 200, text: '<html><title>Sign in</title>' },
    'HTTP 200 "Sign in", which is not the answer of that service',
  ],
  [{ status: 302, headers: { location: '/login' } }, 'HTTP 302, and the bot follows no redirect'],
  [{ status: 429, headers: { 'retry-after': 'Wed, 13 Jan 2027 00:02:00 GMT' } }, 'HTTP 429 and asks to wait 2 min'],
  [
    { status: 429, json: { description: 'Slow', parameters: { retry_after: 30 } } },
    'HTTP 429 "Slow" and asks to wait 30 s',
  ],
  [{ status: 429, json: { error: 'Slow', retry_after_ms: 1500 } }, 'HTTP 429 "Slow" and asks to wait 2 s'],
])('the answer %j is a failure', async (answer, words) => {
  const result = await send({ url: await answering(() => answer), fields: { topic: 'night' } });
  expect(result).toMatchObject({ isTaken: false, says: `it answered ${words}` });
});

test('a service with a private CA needs ca:, and is reached through the proxy like the others', async () => {
  const { authority, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  const server = createServer(node, (_request, response) => response.end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const folder = mkdtempSync(join(tmpdir(), 'bascule-pager-'));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  const ca = join(folder, 'ca.pem');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect((await send({ url })).says).toContain('so it needs ca:');
  expect((await send({ url, ca })).says).toContain('its CA cannot be read');
  writeFileSync(ca, authority);
  expect((await send({ url, ca })).says).toBe('it answered HTTP 200');

  const proxy = await startProxy();
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await proxy.close();
  });
  for (const [name, value] of Object.entries(proxy.env)) vi.stubEnv(name, value);
  const plain = await answering(() => ({ status: 200 }));
  expect([await send({ url, ca }), await send({ url: plain })]).toMatchObject([{ isTaken: true }, { isTaken: true }]);
  expect([proxy.countTo(url), proxy.countTo(plain)]).toEqual([1, 1]);
  proxy.refuses = () => true;
  expect((await send({ url: `${url}/marked`, ca })).says).toMatch(/^(?!.*marked).* refuses .*HTTP 403/);
});

test.each([
  [{ service: 'telegram', url: `https://api.telegram.org/bot${BOT_TOKEN}` }, 'telegram needs chat_id under fields:'],
  [{ service: 'telegram', url: 'https://api.telegram.org', fields: { chat_id: 1 } }, 'with the token right behind it'],
  [{ service: 'matrix', url: 'https://example.org', fields: { room: '#ops:example.org' } }, 'the id of the room'],
  [{ service: 'matrix', url: 'https://example.org', fields: { room: '!a' }, mentions: ['@alice'] }, 'whole ids'],
  [{ service: 'teams', url: 'https://example.org', mentions: ['@all'] }, 'works only with service: telegram'],
  [{ url: 'https://example.org', headers: { Authorization: 'a\nb' } }, 'must be one line'],
])('the settings %j are refused with their cause', (settings, cause) => {
  expect(pagerSchema.safeParse(settings).error?.message).toContain(cause);
});

test('an address of Teams without service: gets a remark, since a workflow answers 202 to what it cannot post', () => {
  const url = 'https://a.environment.api.powerplatform.com/invoke?sig=1';
  const config = configSchema.parse({ clusters: {}, pagers: { old: { url }, new: { url, service: 'teams' } } });
  expect(configRemarks({}, config)).toEqual([expect.stringMatching(/^pagers.old: .*service: teams/)]);
});
