import { afterEach, beforeEach, expect, test } from 'vitest';
import { createWeb, type Web } from '../../../adapters/web/index.ts';
import { type ScriptedDesk, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { listen, openSession, post, type Session, send } from '../../contract/web-client.ts';
import { cards, tinyPng } from '../../support/fakes/sample-cards.ts';

/** Whom the page lets in, and how it tells the others; those who try to get in anyway are in test/attacks. */
const say = { id: 'd-1', person: 'alice', channel: 'ops', input: { text: 'ct list' } };
const start = async (desk: ScriptedDesk, port = 0) => {
  const web = createWeb({
    host: '127.0.0.1',
    port,
    people: [{ id: 'alice', name: 'Alice', about: 'admin' }],
    channels: [{ id: 'ops', name: 'ops', about: '' }],
    log: { warn() {}, error() {} },
    draw: async () => tinyPng,
  });
  await web.start(desk);
  return web;
};

let web: Web;
let desk: ScriptedDesk;
let session: Session;
const port = () => new URL(web.url).port;
const posting = (headers: Readonly<Record<string, string>> = {}) =>
  send(web.url, '/api/say', {
    method: 'POST',
    headers: { ...session.headers, ...headers },
    body: JSON.stringify(say),
  });

beforeEach(async () => {
  desk = scriptedDesk();
  web = await start(desk);
  session = await openSession(web.url);
});
afterEach(() => web.stop());

test('an honest post is taken', async () => {
  expect((await posting()).status).toBe(202);
  expect(desk.handled).toEqual(['ct list']);
});

test('localhost is this page too, by its own origin', async () => {
  const host = `localhost:${port()}`;
  expect((await posting({ host, origin: `http://${host}` })).status).toBe(202);
  expect((await posting({ host })).status).toBe(403);
});

test('a link on another site may lead here, and the key goes out of the address at once', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' };
  const { pathname, search } = new URL(web.url);
  const got = await send(web.url, `${pathname}${search}`, { headers });
  expect([got.status, got.headers.location]).toEqual([303, '/']);
  expect((await send(web.url, '/', { headers })).status).toBe(200);
});

test('a picture of a card is there for whoever has opened the page, and for nobody else', async () => {
  await web.post({ platform: 'web', channel: 'ops' }, cards.calendar, 'nights', false);
  const page = await listen(web.url, 'alice');
  const [message] = [...page.messages.values()];
  page.close();
  const { address, alt } = message!.card!.picture!;
  expect(alt).toBe(cards.calendar.picture.alt);
  const got = await send(web.url, address, { headers: session.headers });
  expect([got.status, got.headers['content-type']]).toEqual([200, 'image/png']);
  expect((await send(web.url, address)).status).toBe(403);
  expect((await send(web.url, '/pictures/0.png', { headers: session.headers })).status).toBe(404);
});

test('what the page does not have is said to be missing', async () => {
  expect((await send(web.url, '/', { method: 'PUT' })).status).toBe(405);
  expect((await post(web.url, session, '/api/nothing', {})).status).toBe(404);
  await expect(listen(web.url, 'mallory')).rejects.toThrow('404');
});

test('after a new start an old page is told to open the new address', async () => {
  const was = Number(port());
  await web.stop();
  web = await start(desk, was);
  const got = await posting();
  expect(got.status).toBe(403);
  expect(JSON.parse(got.text)).toMatchObject({ reason: 'key', next: expect.stringContaining('open that address') });
});
