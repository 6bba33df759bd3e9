import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { readConfig } from '../../../src/config/read.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** Secrets in `bascule.env`, beside the config. */

let folder: string;
const config = () => join(folder, 'bascule.yaml');
const secrets = () => join(folder, 'bascule.env');
beforeEach(() => {
  folder = openTempFolder().folder;
  writeFileSync(config(), "clusters: { home: { urls: ['https://192.0.2.1:8006'], token: '${env:PVE_TOKEN}' } }\n");
});

const write = (text: string, mode = 0o600) => {
  writeFileSync(secrets(), text);
  chmodSync(secrets(), mode);
};
const token = (env: NodeJS.ProcessEnv = {}) => readConfig(config(), env).clusters['home']!.token;

test.each([
  ['as init writes it', 'PVE_TOKEN=a@pve!b=c=d'],
  ['as for a shell', "# ours\n\nexport PVE_TOKEN='a@pve!b=c=d'\n"],
  ['of Windows, with an older line', 'PVE_TOKEN=old\r\nPVE_TOKEN = "a@pve!b=c=d"\r\n'],
])('a secret that the environment lacks is read from the file: %s', (_, text) => {
  write(text);
  expect(token()).toBe('a@pve!b=c=d');
});

test('what the environment has wins, and then nobody opens the file', () => {
  write('PVE_TOKEN=a@pve!old=1', 0o644);
  expect(token({ PVE_TOKEN: 'a@pve!new=2' })).toBe('a@pve!new=2');
});

test('a file that every account can read is refused, without a word of what is in it', () => {
  write('PVE_TOKEN=a@pve!b=secret', 0o644);
  chmodSync(folder, 0o755);
  expect(() => token()).toThrow(
    expect.objectContaining({
      failure: expect.objectContaining({
        why: expect.stringContaining('can read'),
        next: expect.stringContaining('chmod 600'),
      }),
    }),
  );
  expect(() => token()).not.toThrow(/secret/);
});

test('a name that is in neither is asked for as before', () => {
  write('OTHER=1');
  expect(() => token()).toThrow(expect.objectContaining({ message: expect.stringContaining('PVE_TOKEN') }));
});

test('a file that is larger than a config may be is refused by its name', () => {
  write(`PVE_TOKEN=a@pve!b=c\n${'#'.repeat(2 ** 20)}`);
  expect(() => token()).toThrow('bascule.env is larger than the limit of 1 MiB');
});
