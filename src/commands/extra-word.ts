import { type Command, shownCommandName } from '../core/command.ts';
import { type Failure, fail } from '../core/failure.ts';
import { formatCommandLine } from './format-command-line.ts';
import { isFreeName, isGuestOption } from './option-kinds.ts';

/** A command line as far as it could be read. */
interface PartialLine {
  readonly command: Command;
  readonly given: Readonly<Record<string, string>>;
  readonly root: string;
}

type Advice = Pick<Failure, 'why' | 'next'>;

/** Refuses a word that no option takes, and guesses what was meant from the option that stands before it. */
export function failExtraWord(word: string, optionBefore: string | undefined, line: PartialLine): never {
  const what = `${shownCommandName(line.command)} was not run: "${word.slice(0, 40)}" is one word too many`;
  const guess = optionBefore === undefined ? undefined : guessWhatWasMeant(word, optionBefore, line);
  const advice = guess ?? { why: 'Options are written name:value', next: suggestUnusedOptions(line) };
  return fail('bad-input', { what, ...advice });
}

function guessWhatWasMeant(word: string, optionName: string, line: PartialLine): Advice | undefined {
  const { command, given, root } = line;
  const option = command.options[optionName];
  const value = given[optionName];
  if (option === undefined || value === undefined) return undefined;
  const lineWith = (newValue: string) =>
    root + formatCommandLine(shownCommandName(command), { ...given, [optionName]: newValue });

  if (isGuestOption(option) && /^#?\d{3,},?$/.test(word)) {
    const firstGuest = value.replace(/[\s,;].*/s, '');
    return {
      why: `${shownCommandName(command)} takes one guest at a time`,
      next: `${lineWith(firstGuest)}, then the others`,
    };
  }
  const hyphenated = `${value}-${word}`;
  // `a.org-b.org` is a valid domain, and never what was meant.
  if (isFreeName(option) && !value.includes('.') && option.schema.safeParse(hyphenated).success) {
    return {
      why: `A name has no blanks (${optionName})`,
      next: `for example ${lineWith(hyphenated)}; or ${suggestUnusedOptions(line)}`,
    };
  }
  const withBlank = `${value} ${word}`;
  const mayHaveBlanks = option.takes !== undefined || option.completes === 'path';
  if (mayHaveBlanks && option.schema.safeParse(withBlank).success) {
    return {
      why: 'A value of several words needs quotes',
      next: `if it belongs to ${optionName}: ${lineWith(withBlank)}`,
    };
  }
  return undefined;
}

function suggestUnusedOptions({ command, given }: PartialLine): string {
  const unused = Object.keys(command.options).filter((name) => given[name] === undefined);
  if (unused.length === 0) return 'leave it out';
  return `leave it out, or write what it is: ${unused.map((name) => `${name}:`).join(' ')}`;
}
