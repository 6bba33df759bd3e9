import { maskSecrets } from './mask-secrets.ts';
import { quoteWord } from './quote-word.ts';

export function formatCommandLine(name: string, options: Readonly<Record<string, string>>): string {
  return [name, ...Object.entries(options).map(([key, value]) => `${key}:${quoteWord(value)}`)].join(' ');
}

/** Cards leave such a line out. Masked and typed again, it would write the mask into a guest's notes. */
export const holdsSecret = (line: string): boolean => maskSecrets(line) !== line;
