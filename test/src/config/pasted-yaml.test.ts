import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { adoptNetworkVariables } from '../../../src/config/network-variables.ts';
import { readConfigWithRemarks } from '../../../src/config/read.ts';

/** Configs and secrets as they come out of chats, wikis, word processors and templates. */

const folder = mkdtempSync(join(tmpdir(), 'bascule-pasted-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'bascule.yaml');

const TOKEN = 'bot@pve!watch=00#11';
const clusterWith = (...lines: string[]) =>
  ['clusters:', '  home:', '    urls: [https://192.0.2.1:8006]', ...lines.map((line) => `    ${line}`), ''].join('\n');

function read(yaml: string, beside: { env?: string; secret?: string } = {}, env: NodeJS.ProcessEnv = {}) {
  writeFileSync(file, yaml, { mode: 0o600 });
  writeFileSync(join(folder, 'bascule.env'), beside.env ?? '', { mode: 0o600 });
  writeFileSync(join(folder, 'secret'), beside.secret ?? '', { mode: 0o600 });
  const { config, remarks } = readConfigWithRemarks(file, env);
  return { config, remarks, home: config.clusters['home']! };
}

function refusalOf(...input: Parameters<typeof read>): string {
  try {
    read(...input);
  } catch (error) {
    return (error as { failure: { why: string } }).failure.why.replaceAll(`${file}:`, '');
  }
  return 'accepted';
}

const clean = `${clusterWith("token: '${env:T}'", `channels: ["C0123456789", 'C0123456780']`, "digest: { at: '07:30' }")}people:
  ann: { name: "Ann O'Neil", slack: 'U0123456789' }
`;

test.each([
  ['English quotes', clean.replace(/"(.*?)"/g, '“$1”').replace(/(?<![A-Z])'(.*?)'/g, '‘$1’')],
  ['German quotes', clean.replace(/"(.*?)"/g, '„$1“')],
  ['French quotes', clean.replace(/"(.*?)"/g, '«$1»')],
  ['one quote of a pair retyped', clean.replace(/"(.*?)"/g, '“$1"')],
  ['a Markdown fence', `\`\`\`yaml\n${clean}\`\`\`\n`],
  ['a fence, on Windows', `\uFEFF~~~\n${clean}~~~\n`.replaceAll('\n', '\r\n')],
])('a config with %s is read as the clean one', (_, pasted) => {
  expect(pasted).not.toBe(clean);
  expect(read(pasted, {}, { T: TOKEN })).toEqual(read(clean, {}, { T: TOKEN }));
});

test('curly quotes within a text stay', () => {
  const people = 'people:\n  ann: { name: "Ann, “the boss”, Lee" }\n  bo:\n    name: Bo O’Neil\n';
  const { config } = read(clusterWith('token: x') + people);
  expect(Object.values(config.people).map(({ name }) => name)).toEqual(['Ann, “the boss”, Lee', 'Bo O’Neil']);
});

test.each([`${TOKEN} # made in May`, `${TOKEN}\t#prod`, `"${TOKEN}" # "prod"`, `“${TOKEN}”`, `‘${TOKEN}’  # prod`])(
  'the token in %s is the same in the config, in bascule.env, in the environment and in a file',
  (written) => {
    const tokens = [
      read(clusterWith(`token: ${written}`)),
      read(clusterWith('token: ${env:T}'), { env: `\`\`\`\nT=${written}\n\`\`\`\n` }),
      read(clusterWith('token: ${env:T}'), {}, { T: written }),
      read(clusterWith('token: ${file:secret}'), { secret: `\`\`\`\n# of the bot\n${written}\n\`\`\`\n` }),
    ].map(({ home }) => home.token);
    expect(tokens).toEqual([TOKEN, TOKEN, TOKEN, TOKEN]);
  },
);

const withPassword = (value: string) => clusterWith(`token: ${TOKEN}`, 'watch:', `  hookSecret: ${value}`);

test('a # in a password stays, and is remarked where it may be a comment', () => {
  const quoted = read(withPassword('${env:P}'), { env: 'P="sixteen letters # and more" # ours' });
  expect([quoted.home.watch.hookSecret, quoted.remarks]).toEqual(['sixteen letters # and more', []]);
  const bare = read(withPassword('${env:P}'), { env: 'P=sixteen-letters# # and more' });
  expect(bare.home.watch.hookSecret).toBe('sixteen-letters# # and more');
  expect(bare.remarks.join()).toMatch(/hookSecret: in P, the # and what follows it count as a part of the value/);
  expect(bare.remarks.join()).not.toContain('sixteen');
  expect(read(withPassword('sixteen letters or #more')).remarks.join()).toContain('it ends before the #');
  expect(refusalOf(withPassword('#sixteen-letters-or-more'))).toMatch(
    /^6:\d+: a value that begins with # needs quotes/,
  );
});

test.each([
  ['token: {{ pve_token }}', {}, '4:12: {{ … }} is a place of a template'],
  ['token: "{{ pve_token | quote }}"', {}, '4:12: {{ … }} is a place of a template'],
  ['token: bot@pve!a={{ secret }}', {}, '4:12: {{ … }} is a place of a template'],
  ['token: ${env:T}', { env: 'T={{ .Token }}' }, '4:12: in T, {{ … }} is a place of a template'],
  ['token: ${file:secret}', { secret: '{{ vault_token }}\n' }, '4:12: in secret, {{ … }} is a place of a template'],
  ['token: ${file:secret}', { secret: 'one\ntwo\n' }, '4:12: in secret, a token is one line'],
  ['token: “bot@pve!a=1', {}, '4:12: a curly quote stands at one end of the value'],
  ['watch: { backups: 1,5h }', {}, '4:25: inside { }, a comma ends the value: write a fraction with a point'],
])('%s is refused with its cause, once', (line, beside, cause) => {
  const [first, ...more] = refusalOf(clusterWith(line), beside).split('\n');
  expect([first?.slice(0, cause.length), more]).toEqual([cause, []]);
});

test.each([
  'postgres://bot:pw@one:5432,two:5432/bascule?sslmode=verify-full',
  'postgresql://one,two/bascule?target_session_attrs=read-write',
  'postgres:///bascule?host=one,two&sslmode=verify-full',
])('the store %s is refused for its two hosts', (url) => {
  expect(refusalOf(`${clusterWith('token: x')}store:\n  url: ${url}\n`)).toMatch(/^[^\n]*names several hosts[^\n]*$/);
});

test.each(['pa#ss', 'pa/ss', 'pa?ss'])('the password %s in the address of the store is named as the cause', (word) => {
  const store = `store:\n  url: postgres://bot:${word}@db.example/bascule?sslmode=verify-full\n`;
  expect(refusalOf(clusterWith('token: x') + store)).toMatch(/store.url: has a #, \/ or \? in its password[^\n]*$/);
});

test('a comment behind the topic of a pager is no part of it', () => {
  const pagers = "pagers:\n  phone: { url: https://ntfy.sh, fields: { topic: '${env:N}' } }\n";
  const { config } = read(clusterWith('token: x') + pagers, { env: 'N=night # of Ann' });
  expect(config.pagers['phone']?.fields).toEqual({ topic: 'night' });
});

test('words that were copied along below the fence are named', () => {
  expect(refusalOf(`\`\`\`\n${clusterWith('token: x')}\`\`\`\nGood luck\n`)).toMatch(/^7:1: this line is no setting/);
});

test('a comma in the password of the store is no second host', () => {
  expect(refusalOf(`${clusterWith('token: x')}store:\n  url: postgres://bot:a,b@localhost/bascule\n`)).toBe('accepted');
});

test('the proxy may stand in bascule.env, and the environment wins in either case', () => {
  read(clusterWith('token: x'), { env: 'https_proxy="gate:3128" # ours\nNO_PROXY=file.example\nOTHER=1\n' });
  const env = { no_proxy: 'shell.example' };
  adoptNetworkVariables(file, env);
  expect(env).toEqual({ HTTPS_PROXY: 'gate:3128', no_proxy: 'shell.example' });
});
