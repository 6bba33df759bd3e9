import { spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { JsonTestResults } from 'vitest/node';
import { openTempFolder } from '../temp-folder.ts';

const FILES = 5;

// The clock stands at the end, so each further file begins at a time that has been used before.
const TESTS = `
import { onTestFinished, test } from 'vitest';
import { noteText } from '${resolve('test/support/platforms/garbled-text.ts')}';
test('garbled', () => noteText('CT undefined is stopped'));
test('garbled while closing', () => onTestFinished(() => noteText('CT undefined is stopped')));
test('sound', () => {
  noteText('CT 103 is stopped');
  Date.now = () => 1_800_000_000_000;
});`;

test('garbled text fails the test that caused it and no other, in every file of a process', () => {
  const { folder, at, put, read } = openTempFolder();
  symlinkSync(resolve('node_modules'), at('node_modules'));
  put('package.json', '{ "type": "module" }');
  for (let file = 0; file < FILES; file += 1) put(`${file}.test.ts`, TESTS);
  put(
    'vitest.config.ts',
    `import { PROJECTS } from '${resolve('test/vitest.config.ts')}';
     const [everyday] = PROJECTS;
     const setupFiles = everyday.setupFiles.map((file) => everyday.root + file);
     export default { test: { ...everyday, root: '${folder}', include: ['*.test.ts'], setupFiles, retry: 0, maxWorkers: 1 } };`,
  );

  const options = '--configLoader native --no-cache --reporter json --outputFile report.json'.split(' ');
  spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...options], { cwd: folder });

  const { testResults }: JsonTestResults = JSON.parse(read('report.json'));
  const statuses = testResults.map(({ assertionResults }) => assertionResults.map(({ status }) => status));
  expect(statuses).toEqual(Array(FILES).fill(['failed', 'failed', 'passed']));
});
