import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { FORCED_COMMAND, NODE_PROGRAM_PATH } from '../../../adapters/ssh/index.ts';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';
import { Failed } from '../../../src/core/failure.ts';
import { expectThrough, throughShell, vectors } from '../../support/fakes/hostile-arguments.ts';
import { sweepSize } from '../../support/setup/extent.ts';

describe('an argument vector as a command line', () => {
  test('hostile vectors go through sh and arrive as they were sent', () => {
    expectThrough(4000);
  });

  test('another program is started by them, not only the shell itself', () => {
    const sent = vectors(300);
    expect(throughShell(['/bin/sh'], '/usr/bin/printf', sent)).toEqual(sent);
  });

  test('bash reads them alike', () => {
    const sent = vectors(400);
    expect(throughShell(['/bin/bash', '--norc'], 'printf', sent)).toEqual(sent);
  });

  test('words that a shell knows are only words, in the first place too', () => {
    for (const first of ['if', '!', '{', 'A=b', 'case', '~', '*', '', ' '])
      expect(
        execFileSync('/bin/sh', ['-c', `f() { printf %s "$1"; }; f ${quoteArgs([first])}`], { encoding: 'utf8' }),
      ).toBe(first);
    expect(() => execFileSync('/bin/sh', ['-c', quoteArgs(['if'])], { stdio: 'pipe' })).toThrow(/not found/);
  });

  test.each([
    ['a NUL', 'a\0b'],
    ['half a character', 'a\ud800b'],
  ])('%s is refused, since no argument can hold it', (_, hostile) => {
    expect(() => quoteArgs(['x', hostile])).toThrow(Failed);
  });
});

test('the one command line is what its words would be', () => {
  const words = ['env', 'LC_ALL=C', 'timeout', '-k', '10', '3600', 'sudo', '-n', NODE_PROGRAM_PATH];
  expect(FORCED_COMMAND).toBe(words.join(' '));
  expect(execFileSync('/bin/sh', ['-c', `printf '%s\\0' ${FORCED_COMMAND}`], { encoding: 'utf8' }).split('\0')).toEqual(
    [...words, ''],
  );
});

test('many hostile vectors go through sh and arrive as they were sent', () => {
  expectThrough(sweepSize(100_000));
});
