import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { expect, test } from 'vitest';

test('neither a test nor a Node that it starts sees how full the machine is', () => {
  const ofChild = execFileSync(process.execPath, ['-p', 'String(fs.statfsSync(".").bavail)'], { encoding: 'utf8' });
  expect([statfsSync('.').bavail, Number(ofChild)]).toEqual([2 ** 24, 2 ** 24]);
});
