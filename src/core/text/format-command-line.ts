import { quoteWord } from './quote-word.ts';

export function formatCommandLine(name: string, options: Readonly<Record<string, string>>): string {
  return [name, ...Object.entries(options).map(([key, value]) => `${key}:${quoteWord(value)}`)].join(' ');
}
