import { assertQuoteClosed, failOptionGivenTwice, tokenizeCommand } from '../../../src/commands/tokens.ts';

/**
 * Cuts `ct create hostname:robotoff note:"two words"` without knowing the command. Throws Failed on an open quote, a
 * repeated name and text over 4,000 characters.
 */
export function splitCommandWords(text: string) {
  const bare: string[] = [];
  const named = new Map<string, string>();
  for (const token of tokenizeCommand(text)) {
    assertQuoteClosed(token, text);
    if (token.name === undefined) bare.push(token.value);
    else if (named.has(token.name)) failOptionGivenTwice(token.name);
    else named.set(token.name, token.value);
  }
  return { bare, named };
}
