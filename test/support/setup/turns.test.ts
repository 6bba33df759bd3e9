import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { dealIntoTurns, filesThatWait, readDearFiles, TURNS } from './turns.ts';

const FILES = Array.from({ length: 4 * TURNS }, (_, index) => ({ path: `file-${index}`, seconds: 20 + index }));

test('each dear file runs in exactly one turn', () => {
  const trees = Array.from({ length: TURNS }, (_, turn) => (0xabc000 + turn).toString(16).padStart(40, '0'));
  const running = trees.flatMap((tree) => FILES.filter(({ path }) => !filesThatWait(tree, FILES).includes(path)));
  expect(running.toSorted((a, b) => a.seconds - b.seconds)).toEqual(FILES);
});

test.each([undefined, ''])('without the hash of a tree, no file waits', (tree) => {
  expect(filesThatWait(tree, FILES)).toEqual([]);
});

test('a file that is as dear as all the others has its turn alone', () => {
  const dearest = { path: 'dearest', seconds: 5000 };
  expect(dealIntoTurns([...FILES, dearest])).toContainEqual([dearest]);
});

test('the list names only slow and system files that exist, each once and with its time', () => {
  const files = readDearFiles();
  const isSlow = (path: string) => /\.slow\.test\.ts$|^test\/(system|fuzz\/input)\/.*\.test\.ts$/.test(path);
  expect(files.filter(({ path, seconds }) => !(seconds > 0 && isSlow(path) && existsSync(path)))).toEqual([]);
  expect(new Set(files.map(({ path }) => path)).size).toBe(files.length);
});

test('the stories that judge losses of data never take turns', () => {
  expect(readDearFiles().filter(({ path }) => path.startsWith('test/fuzz/outages/data/'))).toEqual([]);
});
