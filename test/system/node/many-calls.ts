import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';

const CALLS = new URL('calls.pl', import.meta.url).pathname;

/**
 * For a test that calls the installed program hundreds of times, one call after the other. Each has a process of its
 * own, but Perl compiles the program only once, which is most of a call. A call resolves what the program wrote.
 */
export function openManyCalls(
  program = '/usr/local/sbin/bascule-node',
  atEnd: (stop: () => void) => void = onTestFinished,
): (request: string | Uint8Array) => Promise<string> {
  const perl = spawn('/usr/bin/perl', ['-T', CALLS, program]);
  atEnd(() => void perl.kill());
  let complaints = '';
  perl.stderr.on('data', (text) => {
    complaints += text;
  });
  perl.stdin.on('error', (error) => {
    complaints += error.message;
  });
  const lines = createInterface({ input: perl.stdout })[Symbol.asyncIterator]();
  return async (request) => {
    perl.stdin.write(`${Buffer.from(request).toString('base64')}\n`);
    const { value } = await lines.next();
    if (!value) throw new Error(`no answer: ${complaints}`);
    return Buffer.from(value, 'base64').toString();
  };
}
