#!/usr/bin/env node
import { readArguments } from './cli/arguments.ts';
import { print } from './cli/print.ts';
import { systemError } from './cli/system-errors.ts';
import { Failed } from './core/failure.ts';
import { withRoot } from './messages/command-prefix.ts';

/** Reads the command line and starts one verb. */
async function main(argv: readonly string[]): Promise<void> {
  const typed = readArguments(argv);
  if ('help' in typed) return print(typed.help);
  const code = await typed.verb.run(typed.words, typed.options);
  if (typeof code === 'number') process.exitCode = code;
}

/** The package calls this itself: its build loads this file without starting anything. */
export function run(): void {
  // On a CPU without SSE4.1, such as Proxmox's type kvm64, undici's faster parser loads and then fails at each answer.
  process.env['UNDICI_NO_WASM_SIMD'] ??= '1';
  // Whoever reads may have had enough (`bascule replay … | head`).
  process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));
  main(process.argv.slice(2)).catch((error: unknown) => {
    const failure = error instanceof Failed ? error.failure : systemError(error);
    const lines = failure
      ? [failure.what, ...failure.why.split('\n'), `Next: ${withRoot(failure.next, '')}`]
      : [String((error as Error)?.stack ?? error)];
    process.stderr.write(`${lines.join('\n  ')}\n`);
    process.exit(1);
  });
}

if (import.meta.main) run();
