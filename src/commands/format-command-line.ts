import { quoteWord } from '../core/text/quote-word.ts';

/** Writes a command with its options as a line that a person can type. */
export function formatCommandLine(name: string, options: Readonly<Record<string, string>>): string {
  return [name, ...Object.entries(options).map(([key, value]) => `${key}:${quoteWord(value)}`)].join(' ');
}
