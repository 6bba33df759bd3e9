import { Writable } from 'node:stream';
import { vi } from 'vitest';
import { readArguments } from '../../../src/cli/arguments.ts';
import type { OptionValues } from '../../../src/cli/option-values.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

export const typed = (...line: string[]) => {
  const read = readArguments(line);
  return 'help' in read ? read.help : { words: read.words, options: read.options };
};

/** Runs a verb on a config with these settings, and returns what it prints and its exit code. */
export async function outputOf(verb: (options: OptionValues) => unknown, settings: object, options: object = {}) {
  const config = openTempFolder().put('bascule.yaml', JSON.stringify({ clusters: {}, ...settings }));
  // Each verb gets a stdout of its own, as in a process, since a pipeline leaves its listeners on a stream that stays open.
  const output = new Writable();
  const write = vi.spyOn(output, 'write').mockReturnValue(true);
  const stdout = vi.spyOn(process, 'stdout', 'get').mockReturnValue(output as typeof process.stdout);
  try {
    const code = await verb({ config, ...options } as OptionValues);
    return { code, said: write.mock.calls.map(([text]) => text).join('') };
  } finally {
    stdout.mockRestore();
  }
}
