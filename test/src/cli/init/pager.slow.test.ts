import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import { addPagerStep, askForPager } from '../../../../src/cli/init/pager.ts';
import { createPrompter } from '../../../../src/cli/init/prompter.ts';
import { openSavedAnswers } from '../../../../src/cli/init/saved-answers.ts';
import type { TerminalStreams } from '../../../../src/cli/init/terminal-input.ts';
import { assertConfigFileProtected } from '../../../../src/config/file-permissions.ts';
import { pagerSchema } from '../../../../src/config/schema-pagers.ts';
import { type Loopback, listen } from '../../../support/platforms/loopback.ts';
import {
  BOT_TOKEN,
  PAGER_PASSWORD,
  PAGER_TOKEN,
  type StandInName,
  startPagerService,
} from '../../../support/platforms/pager-services.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openConversation, type Typed } from './conversation.ts';

// OpenSSL judges the dates of certificates by the machine's time.
useRealTime();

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
afterEach(() => service.close());

const asked = (typed: Typed) =>
  terminal.runs({ name: 'wake', heading: '', isDone: () => false, run: askForPager }, typed);
const address = () => `http://127.0.0.1:${service.port}/a-marked-key`;

test('the service is tried with a test alert before it is written, and its address stays a secret', async () => {
  const shown = await asked({ wake: true, pager: [address()], 'pager-service': 'webhook', 'pager-rang': true });
  expect(got.map(({ title, state }) => [title, state])).toEqual([
    ['TEST ALERT of Bascule: nothing is wrong', 'alerting'],
    ['Resolved: TEST ALERT of Bascule: nothing is wrong', 'ok'],
  ]);
  expect(terminal.draft().get(['pagers'])).toEqual({ phone: { service: 'webhook', url: '${env:PAGER_URL}' } });
  expect(terminal.config() + shown).not.toContain('a-marked-key');
  expect(terminal.secrets()).toContain('a-marked-key');
});

test('a service that refuses is said, and the question stays', async () => {
  status = 403;
  const right = () => {
    status = 200;
    return address();
  };
  const shown = await asked({
    wake: true,
    pager: ['http://ntfy.sh/x', address(), right],
    'pager-service': ['webhook', 'webhook'],
    'pager-login': '',
    'pager-rang': false,
  });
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

test.each(['', 'no'])('whoever has no key after all leaves the question with "%s"', async (typed) => {
  const [input, output] = [new PassThrough(), new PassThrough()];
  output.on('data', (shown) => {
    if (String(shown).includes('(Enter to leave it)')) setImmediate(() => input.write(`${typed}\r`));
  });
  const said: string[] = [];
  const prompter = createPrompter({
    flags: { wake: true },
    env: {},
    say: (text) => said.push(text),
    answers: openSavedAnswers(terminal.file),
    terminal: { input, output } as unknown as TerminalStreams,
  });
  const draft = terminal.draft();
  await askForPager(prompter, draft);
  expect(said.at(-1)).toContain('You can add one later');
  expect(draft.get(['pagers'])).toBeUndefined();
});

const AUTH = Buffer.from(`Bearer ${PAGER_TOKEN}`).toString('base64url');

test.each<[StandInName, (origin: string) => Typed]>([
  ['ntfy', (origin) => ({ pager: `${origin}/night?auth=${AUTH}`, 'pager-service': 'ntfy' })],
  ['ntfy', (origin) => ({ pager: `${origin}/night`, 'pager-service': 'ntfy', 'pager-login': `bot:${PAGER_PASSWORD}` })],
  ['gotify', (origin) => ({ pager: `${origin}/message?token=${PAGER_TOKEN}` })],
  ['gotify', (origin) => ({ pager: origin, 'pager-service': 'Gotify', 'pager-login': `X-Gotify-Key: ${PAGER_TOKEN}` })],
  ['telegram', (origin) => ({ pager: `${origin}/bot${BOT_TOKEN}/getUpdates`, 'pager-room': ['Ops', '-100'] })],
  ['matrix', (origin) => ({ pager: '#ops:example.org', 'pager-server': origin, 'pager-login': PAGER_TOKEN })],
  ['mattermost', (origin) => ({ pager: `${origin}/hooks/${PAGER_TOKEN}` })],
  ['teams', (origin) => ({ pager: `${origin}/invoke?sv=1.0&sig=${PAGER_TOKEN}`, 'pager-service': 'teams' })],
])('%s is set up from what was pasted and asked, in a config that everybody may read', async (name, typed) => {
  const { origin, delivered, close } = await startPagerService(name);
  onTestFinished(close);
  const shown = await asked({ wake: true, ...typed(origin), 'pager-rang': true });
  expect(delivered).toHaveLength(2);
  if (name === 'telegram') expect(shown).toContain('-100  Ops');
  expect(terminal.config() + shown).not.toMatch(new RegExp(`marked|${AUTH}`));

  const draft = terminal.draft();
  const revealed = parse(terminal.config(), (_key, value) => draft.reveal(value) ?? value);
  const [settings] = Object.values(revealed.pagers);
  expect(pagerSchema.parse(settings).service).toBe(name);
  chmodSync(dirname(terminal.file), 0o755);
  chmodSync(terminal.file, 0o644);
  expect(() => assertConfigFileProtected(terminal.file, terminal.config(), {})).not.toThrow();
});

test('init --wake adds a pager with a name and secrets of its own, and never the same one twice', async () => {
  const add = (pager: string) => terminal.runs(addPagerStep(), { pager, 'pager-service': 'ntfy', 'pager-rang': true });
  await add(address());
  expect(await add(`${address()}-of-bob`)).toContain('These stay as they are: phone.');
  expect(await add(`${address()}-of-bob`)).toContain('Alerts go there already, as pagers.phone-2.');
  expect(got).toHaveLength(4);
  const draft = terminal.draft();
  const topics = Object.keys(draft.get(['pagers']) as object).map((name) =>
    draft.reveal(draft.get(['pagers', name, 'fields', 'topic'])),
  );
  expect(topics).toEqual(['a-marked-key', 'a-marked-key-of-bob']);
});

test('the CA of a service is asked for and copied beside the config, and a wrong one is named', async () => {
  const { authority, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  const server = createServer(node, (_request, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const fileOf = (name: string) => join(dirname(terminal.file), name);
  writeFileSync(fileOf('right.pem'), authority);
  writeFileSync(fileOf('wrong.pem'), new ClusterCertificates(['other'], []).authority);
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const shown = await terminal.runs(addPagerStep(), {
    pager: [url, url],
    'pager-service': ['webhook', 'webhook'],
    'pager-ca': [fileOf('wrong.pem'), fileOf('none.pem'), fileOf('right.pem')],
    'pager-rang': true,
  });
  expect(shown).toContain(`its certificate is not signed by the CA in ${fileOf('wrong.pem')}`);
  expect(shown).toContain('none.pem does not exist');
  expect(readFileSync(fileOf(String(terminal.draft().get(['pagers', 'phone', 'ca']))), 'utf8')).toBe(authority);
});

test('a token that Telegram does not know is named before a chat is asked for', async () => {
  const { origin, close } = await startPagerService('telegram');
  onTestFinished(close);
  const shown = await terminal.runs(addPagerStep(), { pager: [`${origin}/bot1234567:revoked`, ''] });
  expect(shown).toContain('Telegram does not know this token');
});

test('an address that is not that of the homeserver is named as the likely cause', async () => {
  status = 404;
  const origin = new URL(address()).origin;
  const typed = { pager: ['#ops:example.org', ''], 'pager-server': origin, 'pager-login': PAGER_TOKEN };
  expect(await terminal.runs(addPagerStep(), typed)).toContain('The homeserver often has another address');
});
