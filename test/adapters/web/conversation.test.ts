import { expect, test } from 'vitest';
import { post } from '../../contract/web-client.ts';
import { card, openWeb, place, shows, titles } from './web-page.ts';

test('what was typed is shown to all, unless the answer is private or the command unknown', async () => {
  const { web, session, page } = await openWeb();
  for (const [id, text] of [
    ['1', '/pve ct list'],
    ['2', 'whoami'],
    ['3', 'my password is hunter2'],
  ])
    await post(web.url, session, '/api/say', { id, person: 'alice', channel: 'ops', input: { text } });
  const bob = await page('bob');
  await shows(bob, ['/pve ct list', 'echo /pve ct list', 'echo my password is hunter2']);
});

test('a filled form arrives as a command with its options', async () => {
  const { web, desk, session, page } = await openWeb();
  const input = { command: 'ct create', options: { hostname: 'a b', node: 'ovh1' } };
  await post(web.url, session, '/api/say', { id: '1', person: 'alice', channel: 'ops', input });
  expect(desk.asks[0]?.input).toEqual(input);
  const bob = await page('bob');
  expect(titles(bob)[0]).toBe('ct create hostname:"a b" node:ovh1');
});

test('a line waits for its answer and then no longer does', async () => {
  const { web, desk, session, page } = await openWeb();
  let answer: () => void = () => undefined;
  desk.command = (ask) =>
    new Promise((resolve) => {
      answer = () => void ask.reply(card('done')).then(() => resolve());
    });
  const alice = await page('alice');
  await post(web.url, session, '/api/say', { id: '1', person: 'alice', channel: 'ops', input: { text: 'ct list' } });
  const pending = () => [...alice.messages.values()].some((message) => message.pending);
  await expect.poll(() => pending()).toBe(true);
  answer();
  await expect.poll(() => pending()).toBe(false);
  await shows(alice, ['ct list', 'done']);
});

test('a note that the bot waits goes away when the answer has come', async () => {
  const { web, desk, session, page } = await openWeb();
  const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
  desk.command = async (ask) => {
    await ask.reply({ ...card('Waiting for ovh4…'), private: true, isPassing: true });
    await answered;
    await ask.reply(card('done'));
  };
  const alice = await page('alice');
  await post(web.url, session, '/api/say', { id: '1', person: 'alice', channel: 'ops', input: { text: 'ct list' } });
  await expect.poll(() => titles(alice)).toContain('Waiting for ovh4…');
  answer();
  await expect.poll(() => titles(alice)).toContain('done');
  expect(titles(alice)).not.toContain('Waiting for ovh4…');
});

test('a desk that throws still gives an answer, without the reason in it', async () => {
  const { web, desk, session, errors, page } = await openWeb();
  desk.command = () => Promise.reject(new Error('token=hunter2'));
  const alice = await page('alice');
  await post(web.url, session, '/api/say', { id: '1', person: 'alice', channel: 'ops', input: { text: 'ct list' } });
  await shows(alice, ['ct list', 'Not finished: an error in Bascule']);
  expect(JSON.stringify([...alice.messages.values()])).not.toContain('hunter2');
  expect(errors).toEqual(['the desk threw']);
});

test('a private answer to a click in a thread stays in that thread', async () => {
  const { web, desk, session, page } = await openWeb();
  const parent = await web.post(place, card('run'), 'run', false);
  const inner = { ...place, thread: parent.message };
  const child = await web.post(inner, card('log', { actions: [{ ref: 'r', label: 'R' }] }), 'log', false);
  desk.clickAnswers.set('r', card('no', { private: true }));
  const body = { id: '1', person: 'bob', channel: 'ops', message: child.message, ref: 'r' };
  await post(web.url, session, '/api/press', body);
  expect(desk.clicks[0]?.place).toEqual(inner);
  const bob = await page('bob');
  await shows(bob, ['run', 'log', 'no']);
  await shows(await page('alice'), ['run', 'log']);
});

test('the form of a command and what waits for me come from the desk', async () => {
  const { web, desk, session } = await openWeb();
  const ask = async (path: string, body: object) =>
    JSON.parse((await post(web.url, session, path, { person: 'bob', channel: 'ops', ...body })).text);
  const { form } = await ask('/api/form', { text: 'ct create node:ovh1' });
  expect(form.fields.map(({ name, value }: { name: string; value?: string }) => [name, value])).toEqual([
    ['hostname', undefined],
    ['node', 'ovh1'],
    ['start', undefined],
  ]);
  expect(await ask('/api/form', { text: 'ct list' })).toEqual({ form: null });
  const wrong: Readonly<Record<string, string>> = { typed: 'not\u202e 120' };
  desk.errors = (filled) => ('ref' in filled ? wrong : {});
  const filled = { ref: 'r', answers: { typed: '121' } };
  expect(await ask('/api/check', { filled })).toEqual({ errors: { typed: 'not\\u{202E} 120' } });
  expect(await ask('/api/check', { filled: { command: 'ct create', options: {} } })).toEqual({ errors: {} });
  const { cards } = JSON.parse((await post(web.url, session, '/api/home', { person: 'bob' })).text);
  expect(cards[0].title).toBe('What you may do');
});
