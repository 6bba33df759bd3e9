import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const EXAMPLE = 'test/support/conditions/example';

test('npm run conditions lists the conditions that a table with one backup in each row does not need', () => {
  const args = [join(import.meta.dirname, 'main.ts'), '--whole', '--workers', '1', '--in', EXAMPLE, EXAMPLE];
  const output = execFileSync(process.execPath, args, { cwd: join(import.meta.dirname, '../../..'), encoding: 'utf8' });

  expect(output.trim().split('\n')).toEqual([
    'Test files run: 1',
    'The tests caught 4 of 6 dropped conditions.',
    '',
    'Decides in no test (1)',
    `  ${EXAMPLE}/last-copy.ts:3:10  !isProtected  →  true`,
    '',
    'No test fails (1)',
    `  ${EXAMPLE}/last-copy.ts:3:33  some  →  every`,
  ]);
});
