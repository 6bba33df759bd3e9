import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

let folder: string;
let kept: string;
const node = (...args: string[]) => execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' }).trim();
const word = (...flags: string[]) => node(...flags, '-p', "require('./compiled.cjs').load('./one.cjs').word");
const write = (text: string) => writeFileSync(join(folder, 'one.cjs'), `exports.word = '${text}';`);

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bascule-compiled-'));
  cpSync(join(import.meta.dirname, '../../bin/compiled.cjs'), join(folder, 'compiled.cjs'));
  write('built');
  node('compiled.cjs', './one.cjs');
  kept = globSync(join(folder, 'compiled/*/*'))[0]!;
});
afterEach(() => rmSync(folder, { recursive: true }));

test('a file that was changed after the build runs as it is now', () => {
  write('fixed');
  expect(word()).toBe('fixed');
});

test('compiled code that is damaged, empty or missing is not run', () => {
  const code = readFileSync(kept, 'latin1');
  expect(code).toContain('built');
  for (const damaged of [code.replace('built', 'wrong'), '']) {
    writeFileSync(kept, damaged, 'latin1');
    expect(word()).toBe('built');
  }
  rmSync(kept);
  expect(word()).toBe('built');
});

test.each(['--max-old-space-size=200', '--enable-source-maps'])('the files also run with %s', (flag) => {
  expect(word(flag)).toBe('built');
});
