import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = join(import.meta.dirname, '../../..');

test.each([
  ['src/missing.ts', 'There is no file src/missing.ts.'],
  ['..', 'is outside the project.'],
  ['node_modules', 'The folder node_modules has no files to check.'],
])('npm run check refuses %s in one line', (name, why) => {
  const { status, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), name], {
    cwd: ROOT,
    env: { ...process.env, INIT_CWD: ROOT },
    encoding: 'utf8',
  });
  expect(stderr.trim().split('\n')).toEqual([expect.stringContaining(why)]);
  expect(status).toBe(2);
});
