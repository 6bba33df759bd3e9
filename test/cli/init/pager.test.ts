import { afterEach, beforeEach, expect, test } from 'vitest';
import { askForPager, readPager } from '../../../src/cli/init/pager.ts';
import { type Loopback, listen } from '../../support/platforms/loopback.ts';
import { openConversation, type Typed } from './conversation.ts';

let service: Loopback;
let status: number;
let got: { title: string; state: string }[];
let terminal: ReturnType<typeof openConversation>;

beforeEach(async () => {
  status = 200;
  got = [];
  service = await listen(({ body }) => {
    got.push(JSON.parse(String(body)));
    return { status };
  });
  terminal = openConversation();
});
afterEach(async () => {
  terminal.end();
  await service.close();
});

const asked = (typed: Typed) =>
  terminal.runs({ name: 'wake', heading: '', isDone: () => false, run: askForPager }, typed);
const address = () => `http://127.0.0.1:${service.port}/a-marked-key`;

test('the service is tried with a test alert before it is written, and its address stays a secret', async () => {
  const shown = await asked({ wake: true, pager: [address()], 'pager-rang': true });
  expect(got.map(({ title, state }) => [title, state])).toEqual(
    ['alerting', 'ok'].map((state) => ['TEST ALERT of Bascule: nothing is wrong', state]),
  );
  expect(terminal.draft().get(['pagers'])).toEqual({ phone: { url: '${env:PAGER_URL}' } });
  expect(terminal.config() + shown).not.toContain('a-marked-key');
  expect(terminal.secrets()).toContain('a-marked-key');
});

test('a service that refuses is said, and the question stays', async () => {
  status = 403;
  const right = () => {
    status = 200;
    return address();
  };
  const shown = await asked({ wake: true, pager: ['http://ntfy.sh/x', address(), right], 'pager-rang': false });
  expect(shown).toContain('This is neither an address that begins with https://');
  expect(shown).toContain('The test alert did not arrive: it answered HTTP 403.');
  expect(shown).toContain('check the settings of its app');
});

test('whoever wants nobody woken is told how to add it later, and not asked again once it is there', async () => {
  expect(await asked({ wake: false })).toContain('You can add one later');
  const draft = terminal.draft();
  draft.set(['pagers', 'own'], { url: 'https://pager.example.org' });
  draft.save();
  expect(await asked({})).toBe('');
});

test('what people have at hand of their service is enough', () => {
  expect(readPager('https://ntfy.sh/my-topic')).toEqual({
    url: 'https://ntfy.sh',
    fields: { topic: 'my-topic', priority: 5 },
  });
  expect(readPager('https://ntfy.example.org/nights')).toMatchObject({ url: 'https://ntfy.example.org' });
  expect(readPager('https://ntfy.sh')).toEqual({ problem: expect.stringContaining('topic is missing') });
  expect(readPager('0123456789abcdef0123456789ABCDEF')).toMatchObject({ fields: { routing_key: expect.any(String) } });
  expect(readPager('https://push.example.org/message?token=A1')).toMatchObject({ fields: { priority: 10 } });
  expect(readPager('https://example.org/hook/1')).toEqual({ url: 'https://example.org/hook/1', fields: {} });
});
