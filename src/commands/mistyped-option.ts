import type { Command, CommandOption } from '../core/commands/command.ts';
import { assertOptionExists, nearestName } from './unknown-option.ts';

/**
 * A guest or a node may be called almost like an option: `post:8080` is a guest with its port, and `prt:8080` is a typo.
 * The letters cannot tell them apart, but the rest of the line can.
 */

/** A word such as `wiki:8080`. `text` is all of it, as it was typed. */
export interface NamedWord {
  readonly name: string;
  readonly value: string;
  readonly text: string;
}

function nearestOption({ options }: Command, { name }: NamedWord): CommandOption | undefined {
  const nearest = nearestName(name, Object.keys(options));
  return nearest === undefined ? undefined : options[nearest];
}

/** `main:8080` is no typo for `domain:`, since 8080 is no domain. */
export const mayBeMistypedOption = (command: Command, word: NamedWord): boolean =>
  nearestOption(command, word)?.schema.safeParse(word.value).success === true;

/**
 * Throws Failed with the option that was meant, unless each of these words has found a place where it makes sense.
 * `options` is what the line gives with them as words. It is undefined if the line cannot be read that way.
 */
export function assertNoMistypedOption(
  command: Command,
  words: readonly NamedWord[],
  options: Readonly<Record<string, string>> | undefined,
  root: string,
): void {
  for (const word of words) {
    const spoilsValue = Object.entries(options ?? {}).some(
      ([name, text]) => text.includes(word.text) && command.options[name]?.schema.safeParse(text).success === false,
    );
    // `overwite:yes` would pass for a snapshot on a node, but nobody calls a snapshot `yes`.
    const isChoice = nearestOption(command, word)?.choices !== undefined;
    if (!options || spoilsValue || isChoice) assertOptionExists(command, word.name, root);
  }
}
