import { expect, test } from 'vitest';
import { parseConfig, readConfig } from '../../../src/config/read.ts';
import type { Failed } from '../../../src/core/failure.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { cluster, env, FILE, SECRET, slack, text } from './sample-configs.ts';

test('secrets come from the environment and from files beside the config', () => {
  const { put } = openTempFolder();
  put('token', '  from@pve!file=1\n');
  const file = put(
    'bascule.yaml',
    text(...slack, 'clusters:', '  a:', '    urls: [https://a]', '    token: ${file:token}'),
  );
  const config = readConfig(file, { ...env, SLACK: `${SECRET}\r` });
  expect(config.slack?.botToken).toBe(SECRET);
  expect(config.clusters['a']?.token).toBe('from@pve!file=1');
});

test('at a terminal only those secrets must be at hand that are used there', () => {
  const shell = ['    shell: { key: "${file:/run/credentials/nowhere}", nodes: {} }'];
  const watch = ['    watch: { hookSecret: "${env:HOOK}" }'];
  const url = 'store: { url: "${env:DB}" }';
  const lines = text(...slack, ...cluster, ...shell, ...watch, url);
  const why = (needed: 'all' | 'of the store' | 'none', DB?: string) => {
    try {
      const { store } = parseConfig(lines, FILE, DB ? { DB } : {}, needed);
      return 'url' in store ? store.url : 'no store';
    } catch (error) {
      return (error as Failed).why.replaceAll(`${FILE}:`, '').split('\n');
    }
  };
  expect(why('none')).toBe('no store');
  expect(why('of the store')).toEqual(['10:15: the environment has no DB']);
  expect(why('of the store', 'postgres://localhost/x')).toBe('postgres://localhost/x');
  expect(why('all', 'postgres://localhost/x')).toHaveLength(5);
});

test('what a secret holds is not read again', () => {
  const config = parseConfig(text(...slack, ...cluster), FILE, { ...env, PVE: '${file:/etc/passwd}${env:SLACK}' });
  expect(config.clusters['home']?.token).toBe('${file:/etc/passwd}${env:SLACK}');
});
