import { chmodSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { openKeyFile } from '../../../adapters/key-files/index.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

let folder = '';
let keys = '';
beforeEach(() => {
  folder = openTempFolder().folder;
  keys = join(folder, 'var', 'keys');
});

test('a key is made at its first use, for its owner alone, and is the same ever after', () => {
  const key = openKeyFile(keys, 'factor');
  expect(key).toHaveLength(32);
  expect(openKeyFile(keys, 'factor', true)).toEqual(key);
  expect(openKeyFile(keys, 'audit')).not.toEqual(key);
  expect(readdirSync(keys).sort()).toEqual(['audit.key', 'factor.key']);
  expect(statSync(keys).mode & 0o777).toBe(0o700);
  expect(statSync(join(keys, 'factor.key')).mode & 0o777).toBe(0o600);
});

test('a key that something was made with is never made anew', () => {
  expect(() => openKeyFile(keys, 'factor', true)).toThrow('factor.key was not used: it is missing');
  expect(() => readdirSync(keys)).toThrow('ENOENT');
});

test('a key that other accounts may read or replace, or that is cut short, is refused', () => {
  openKeyFile(keys, 'audit');
  const file = join(keys, 'audit.key');
  chmodSync(file, 0o640);
  expect(() => openKeyFile(keys, 'audit')).toThrow('other accounts of this machine may read it');
  chmodSync(file, 0o600);
  chmodSync(keys, 0o770);
  expect(() => openKeyFile(keys, 'audit')).toThrow('other accounts may write to');
  chmodSync(keys, 0o700);
  writeFileSync(file, 'abc\n');
  expect(() => openKeyFile(keys, 'audit')).toThrow('does not hold 64 hexadecimal digits');
});
