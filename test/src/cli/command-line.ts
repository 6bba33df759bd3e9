import { readArguments } from '../../../src/cli/arguments.ts';

export const typed = (...line: string[]) => {
  const read = readArguments(line);
  return 'help' in read ? read.help : { words: read.words, options: read.options };
};
