import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { configLines } from '../../../src/cli/config-show.ts';
import { readScript } from '../../../src/config/load-site-files.ts';
import { readConfigWithRemarks } from '../../../src/config/read.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { Failed } from '../../../src/core/failure.ts';

/** Config snippets built after public reports. */
const CASES = resolve(import.meta.dirname, '../../fixtures/cases/input');
const page = join(CASES, 'README.md');

const folder = mkdtempSync(join(tmpdir(), 'bascule-cases-'));
afterAll(() => rmSync(folder, { recursive: true }));

const env = { SLACK_BOT_TOKEN: 'xoxb-1', SLACK_APP_TOKEN: 'xapp-1', PVE_TOKEN: 'bascule@pve!watch=0000' };

/** All that a person learns of a config: why it was refused, or how it was read and what was remarked. */
function saidOf(content: string | Uint8Array, more: NodeJS.ProcessEnv = {}): string {
  const file = join(folder, 'bascule.yaml');
  writeFileSync(file, content, { mode: 0o600 });
  try {
    const read = readConfigWithRemarks(file, { ...env, ...more });
    return [...configLines(read), ...read.remarks].join('\n');
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return `refused: ${error.why}`;
  }
}

/** The snippet in its place of an otherwise good file. */
function around(snippet: string): string {
  const [key = ''] = snippet.split(':');
  const own: Record<string, string> = { urls: 'urls: [https://192.0.2.11:8006]', token: 'token: ${env:PVE_TOKEN}' };
  const top: string[] = ['slack: { botToken: "${env:SLACK_BOT_TOKEN}", appToken: "${env:SLACK_APP_TOKEN}" }'];
  const cluster: string[] = [];
  if (key === 'keep') cluster.push(`house: { snapshots: [{ tags: [prod], ${snippet} }] }`, 'channels: [C0123456789]');
  else if (key === 'quiet') cluster.push(`alerts: [{ slack: C0123456789, ${snippet} }]`);
  else if (key === 'github') top.push(`people: { alice: { ${snippet} } }`);
  else if (key === 'guild') top.push(`discord: { botToken: x, ${snippet} }`);
  else if (key in configSchema.shape) top.push(snippet.replace('…', '{ roles: [admin] }'));
  else if (key in own) own[key] = snippet;
  else cluster.push(snippet);
  return [...top, 'clusters:', '  home:', ...[...Object.values(own), ...cluster].map((line) => `    ${line}`), ''].join(
    '\n',
  );
}

/** What must be said of each, by how its first cell begins. */
const RIGHT: readonly (readonly [string, RegExp])[] = [
  ['`approvals: { remind: 10m }`', /remind: 10 min\n/],
  ['`approvals: { escalate: 30m }`', /escalate: 30 min\n/],
  ['`watch: { blind: 2m }`', /blind: 2 min\n/],
  ['`house: { ssh: { lease: 30m } }`', /lease: 30 min\n/],
  ['`keep: { monthly: 2m }`', /monthly: 60 d\n[\s\S]*2m is 2 months here/],
  ['`alerts: [{ slack: C0123456789, kinds: [backup] }]`', /kinds: backup-\*\n/],
  ['`alerts: [{ slack: C0123456789, tags: [Prod] }]`', /tags: prod\n/],
  ["`house: { ct: { replicateSchedule: '22' } }`", /refused: .*22:00 for the hour/],
  ['`house: { ct: { memory: 16 } }`', /memory: 16 MiB\n[\s\S]*16 GiB is 16384/],
  ['`zone: Etc/GMT+1`', /Etc\/GMT\+1 is 1 h behind UTC/],
  ["`people: { alice: { slack: '@alice', roles: [admin] } }`", /refused: .*must be a member id such as U0123456789/],
  ["`github: '@alice'`", /github: alice\n/],
  ['`token: ${PVE_TOKEN}`', /refused: .*write \$\{env:PVE_TOKEN\}/],
  ['`urls: [https://192.0.2.11]`', /write https:\/\/192\.0\.2\.11:8006/],
  ['`quiet: { from: 22.00, to: 7.00 }`', /refused: .*quiet\.from: must be a time of day .* with a colon and in quotes/],
  [
    '`automations: { key-drift: { schedule: */15 * * * * } }`',
    /^refused: \S+ a value that begins with a star needs quotes[^\n]*$/,
  ],
  ['`readonly: yes`', /refused: .*readonly: must be true or false/],
  ['`urls: https://192.0.2.11:8006`', /refused: .*urls: must be a list, in brackets/],
  ['`people: { Alice: … }`', /refused: .*small letters/],
  ["`fingerprints: ['sha256 Fingerprint=AA:BB:…']`", /fingerprints: AA:BB:/],
  ['`guild: 123456789012345678`', /refused: .*put it in quotes/],
  ['`zone: Paris`', /refused: .*such as Europe\/Paris/],
  ['`urls: [https://192.0.2.11:8006/api2/json]`', /api2\/json/],
  ["`channels: ['#ops']`", /channels: #ops/],
];

/** Those that are files or no snippet have tests of their own below. */
const OTHERS = [
  '[windows-1252.yaml]',
  '[crlf-setup.sh]',
  '[quotes.env]',
  '[utf-16.yaml]',
  'an empty file',
  'a BOM, CRLF',
];

const rows = readFileSync(page, 'utf8')
  .split('## Configs')[1]!
  .split('\n')
  .filter((line) => /^\| (?!\*\*|---|Snippet)/.test(line))
  .map((line) => line.slice(2));

describe('config snippets that people wrote', () => {
  test('each row of the collection is judged here', () => {
    const known = [...RIGHT.map(([row]) => row), ...OTHERS];
    expect(rows.length).toBeGreaterThan(20);
    expect(rows.filter((row) => !known.some((begin) => row.startsWith(begin)))).toEqual([]);
  });

  test.each(RIGHT)('%s', (row, says) => {
    const snippet = /^`(.+)`$/.exec(row)![1]!.replace('AA:BB:…', Array(16).fill('AA:BB').join(':'));
    expect(saidOf(around(snippet))).toMatch(says);
  });

  test('files as Windows saves them', () => {
    const file = (name: string) => readFileSync(join(CASES, name));
    expect(saidOf(file('windows-1252.yaml'))).toMatch(/refused: .*is not UTF-8, see line 9: save it as UTF-8/);
    expect(saidOf(file('utf-16.yaml'))).toContain('name: Zoë Müller');
    expect(readScript(join(CASES, 'crlf-setup.sh')).text).toBe('#!/bin/sh\nset -e\necho ready > /etc/motd\n');
  });

  test('tokens keep no quotes of an env file', () => {
    const lines = readFileSync(join(CASES, 'quotes.env'), 'utf8').trim().split('\n');
    const quoted = Object.fromEntries(lines.map((line) => line.split(/=(.*)/s) as [string, string]));
    expect(quoted['PVE_TOKEN']).toMatch(/^"/);
    const file = join(folder, 'bascule.yaml');
    writeFileSync(file, around('readonly: true'), { mode: 0o600 });
    const { config } = readConfigWithRemarks(file, quoted);
    expect(config.clusters['home']?.token).toBe('bascule@pve!watch=00000000-0000-0000-0000-000000000000');
  });
});

describe('a file as other editors leave it', () => {
  const clean = around('people: { zoe: { name: Zoë, slack: U0123456789, roles: [admin] } }');
  test.each([
    ['with a BOM', `\ufeff${clean}`],
    ['with CRLF', clean.replaceAll('\n', '\r\n')],
    ['with carriage returns alone', clean.replaceAll('\n', '\r')],
    ['with blanks at the ends of lines', clean.replaceAll('\n', '  \n')],
    ['with blanks that do not break', clean.replaceAll(': ', ':\u00a0')],
    ['as UTF-16', Buffer.from(`\ufeff${clean}`, 'utf16le')],
    ['as UTF-16 without a mark', Buffer.from(clean, 'utf16le')],
  ])('%s is read as the clean one', (_, saved) => {
    expect(saidOf(saved)).toBe(saidOf(clean));
    expect(saidOf(saved)).toContain('name: Zoë');
  });

  test('one fault of a line is told once, in words for it', () => {
    expect(saidOf(`\`\`\`yaml title=bascule\n${clean}`)).toMatch(
      /^refused: \S+:1:1: this line belongs to the page [^\n]+: delete it$/m,
    );
    expect(saidOf('clusters:\n\thome: { urls: [https://a] }\n')).toMatch(
      /^refused: \S+:2:1: Tabs are not allowed[^\n]*$/,
    );
  });

  test('an empty one is called empty', () => {
    expect(saidOf('')).toMatch(/refused: .*bascule\.yaml: is empty/);
    expect(saidOf('# all of it is a comment\n')).toMatch(/is empty/);
  });
});
