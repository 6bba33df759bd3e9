#!/usr/bin/env node
// The program `bascule`: it reads the command line and runs one verb.
import { existsSync } from 'node:fs';
import { readArguments } from './cli/arguments.ts';
import { print } from './cli/print.ts';
import { asSystemFailure } from './cli/system-errors.ts';
import { servicePlaces } from './cli/systemd/places.ts';
import { Failed, plainFailure } from './core/failure.ts';
import { withRoot } from './core/text/card-text.ts';

async function main(argv: readonly string[]): Promise<void> {
  const commandLine = readArguments(argv);
  if ('help' in commandLine) return print(commandLine.help);
  const { name, verb, words, options, isConfigNamed } = commandLine;
  let { config } = options;
  // The service itself is told its config, and loads nothing to find it.
  const mayMeanService = verb.options.config && !options.demo && process.env['BASCULE_SERVICE'] === undefined;
  if (mayMeanService && existsSync(servicePlaces().unit)) {
    const { chooseConfig } = await import('./cli/systemd/prefer-installed-config.ts');
    config = chooseConfig({ verb: name, config, isNamed: isConfigNamed });
  }
  if (verb.options.config) {
    const { adoptNetworkVariables } = await import('./config/network-variables.ts');
    adoptNetworkVariables(config);
  }
  const exitCode = await verb.run(words, { ...options, config });
  if (typeof exitCode === 'number') process.exitCode = exitCode;
}

/** An expected failure says what, why and what next. Anything else is a bug, and shows its stack. */
function describeError(error: unknown): string {
  const failure = error instanceof Failed ? plainFailure(error.failure) : asSystemFailure(error);
  if (!failure) return String((error as Error)?.stack ?? error);
  return [failure.what, ...failure.why.split('\n'), `Next: ${withRoot(failure.next, '')}`].join('\n  ');
}

// On a CPU without SSE4.1, such as Proxmox's type kvm64, undici's faster parser loads and then fails at each answer.
process.env['UNDICI_NO_WASM_SIMD'] ??= '1';

// A reader that closes the pipe early (`bascule replay … | head`) is no failure.
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));

main(process.argv.slice(2)).catch((error: unknown) => {
  // A shell reports Ctrl-C with this exit code. The class is not imported, so that small verbs start fast.
  if (error instanceof Error && error.name === 'StoppedByUser') process.exit(130);
  process.stderr.write(`${describeError(error)}\n`);
  process.exit(1);
});
