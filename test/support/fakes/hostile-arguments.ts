import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect } from 'vitest';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';

/** What shells treat in their own way, whole words that they know, and ordinary text. */
const pieces = [
  ...`'"\\\`$!*?[]{}()<>|&;#~^=%@:,+-_./ \t\n\r\u0001\u007f`,
  ...['$(id)', '`id`', '${IFS}', "'\\''", "$'\\n'", '\\\n', '&&', '||', '>>', '<<EOF\n', 'EOF\n', '--', '-n', '-e'],
  ...[
    'if',
    'then',
    '!',
    '{',
    'time',
    'A=b',
    '~root',
    '%n',
    '\\c',
    '\\0',
    'é',
    '中',
    '😀',
    '\u202e',
    '\ufeff',
    '\u2028',
  ],
];
const word = fc.oneof(
  { weight: 4, arbitrary: fc.array(fc.constantFrom(...pieces), { maxLength: 8 }).map((parts) => parts.join('')) },
  { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 12 }).map((text) => text.replaceAll('\0', '')) },
);
/** Hostile argument vectors, always the same ones. */
export const vectors = (count: number) =>
  fc.sample(
    fc.array(
      word.filter((text) => text.isWellFormed()),
      { maxLength: 6 },
    ),
    { numRuns: count },
  );

/** Runs many command lines in one shell. Each prints how many words it was given, and then each word, after NULs. */
export function throughShell(
  shell: readonly string[],
  command: string,
  sent: readonly (readonly string[])[],
): string[][] {
  const script = sent.map((words) => quoteArgs([command, '%s\\0', String(words.length), ...words])).join('\n');
  const [file, ...rest] = shell;
  const printed = execFileSync(file!, [...rest, '-c', script], { encoding: 'utf8', maxBuffer: 64 << 20, env: {} });
  const fields = printed.split('\0');
  const arrived: string[][] = [];
  for (let at = 0; at < fields.length - 1; ) {
    const count = Number(fields[at]);
    arrived.push(fields.slice(at + 1, at + 1 + count));
    at += 1 + count;
  }
  return arrived;
}

/** Sends that many hostile vectors through sh, and compares what arrives. */
export function expectThrough(count: number): void {
  const sent = vectors(count);
  for (let at = 0; at < sent.length; at += 400) {
    const batch = sent.slice(at, at + 400);
    expect(throughShell(['/bin/sh'], 'printf', batch)).toEqual(batch);
  }
}
