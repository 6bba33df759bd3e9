import { inspect } from 'node:util';
import { expect } from 'vitest';
import { configLines } from '../../../src/cli/config-show.ts';
import { parseConfig, readConfigWithRemarks } from '../../../src/config/read.ts';
import { type Config, configSchema } from '../../../src/config/schema.ts';
import { Failed } from '../../../src/core/failure.ts';
import { failureNow } from '../../support/fakes/failures.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

export const SECRET = 'xoxb-the-marked-secret';
export const env = { SLACK: SECRET, APP: 'xapp-marked-secret', PVE: 'bot@pve!b=marked-secret', SHORT: 'a' };
export const FILE = '/etc/bascule/bascule.yaml';

export const slack = ['slack:', '  botToken: ${env:SLACK}', '  appToken: ${env:APP}'];
export const cluster = ['clusters:', '  home:', '    urls: [https://pve.example:8006]', '    token: ${env:PVE}'];
export const text = (...lines: readonly string[]) => `${lines.join('\n')}\n`;
export const parse = (source: string): Config => parseConfig(source, FILE, env);

/** What is wrong, one line each; anything but a Failed is a bug. */
export function wrong(...lines: readonly string[]): string[] {
  try {
    parse(text(...lines));
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    expect(error.failure.kind).toBe('bad-input');
    expect(inspect(error, { depth: 9 })).not.toContain('marked-secret');
    return error.why.split('\n').map((line) => line.replace(`${FILE}:`, ''));
  }
  throw new Error('the config was taken');
}

const SITE_FILES = {
  id: '-----BEGIN OPENSSH PRIVATE KEY-----\nnever shown\n-----END OPENSSH PRIVATE KEY-----\n',
  'docker.sh': '#!/bin/sh\napt-get install -y docker.io\n',
  'large.sh': '#'.repeat(128 * 1024 + 1),
  'latin.sh': Buffer.from([0x23, 0xe9, 0x0a]),
  'nul.sh': 'a\0b',
  'none.sh': '',
};

/** Parses a config with Slack, one cluster and these further lines, in a folder with a key and scripts. */
export function parseSite(...lines: readonly string[]): Config {
  const { at, put } = openTempFolder();
  for (const [name, content] of Object.entries(SITE_FILES)) put(name, content);
  return parseConfig(text(...slack, ...cluster, ...lines), at('bascule.yaml'), env);
}

export function siteProblems(...lines: readonly string[]): string[] {
  const { why } = failureNow(() => parseSite(...lines));
  expect(why).not.toContain('never shown');
  const withoutPlaces = why.replaceAll(/^\S+:\d+:\d+: /gm, '').replaceAll(/\/\S*bascule-test-\w+/g, 'FOLDER');
  return withoutPlaces.replaceAll('FOLDER/', '').split('\n');
}

const PRINT = `SHA256:${'A'.repeat(43)}`;
export const shell = [
  '    shell:',
  `      key: \${file:id}`,
  `      nodes: {ovh1: {host: 10.0.0.1, hostKeys: ['${PRINT}']}}`,
];

export const TOKEN = 'bot@pve!watch=00#11';
export const clusterWith = (...lines: string[]) =>
  ['clusters:', '  home:', '    urls: [https://192.0.2.1:8006]', ...lines.map((line) => `    ${line}`), ''].join('\n');

/** A folder in which a config is read together with its `bascule.env` and a file `secret`. */
export function openConfigFolder() {
  const { at, put } = openTempFolder();
  const file = at('bascule.yaml');
  function read(yaml: string, beside: { env?: string; secret?: string } = {}, env: NodeJS.ProcessEnv = {}) {
    put('bascule.yaml', yaml);
    put('bascule.env', beside.env ?? '');
    put('secret', beside.secret ?? '');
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
  return { file, read, refusalOf };
}

const TOKENS = { SLACK_BOT_TOKEN: 'xoxb-1', SLACK_APP_TOKEN: 'xapp-1', PVE_TOKEN: 'bascule@pve!watch=0000' };

/** All that a person learns of a config: why it was refused, or how it was read and what was remarked. */
export function saidOf(content: string | Uint8Array): string {
  const { folder, put } = openTempFolder();
  try {
    const read = readConfigWithRemarks(put('bascule.yaml', content), TOKENS);
    return [...configLines(read), ...read.remarks].join('\n').replaceAll(folder, '');
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return `refused: ${error.why}`;
  }
}

/** The snippet in its place of an otherwise good file. */
export function around(snippet: string): string {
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

export const PLAIN_CONFIG = around('people: { zoe: { name: Zoë, slack: U0123456789, roles: [admin] } }');
