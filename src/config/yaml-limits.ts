import { Lexer, Parser } from 'yaml';

/** The deepest setting has about 10 levels. */
export const MAX_YAML_LEVELS = 100;
export const TOO_DEEP = `it is nested deeper than the limit of ${MAX_YAML_LEVELS} levels`;
/** Each word, sign and run of blanks is one token, and takes about 500 bytes once it is parsed. */
const MAX_TOKENS = 300_000;

/** Runs before a text is made a document, which would exhaust the stack or the heap. This step of the library has no recursion. */
export function whyYamlIsTooBig(text: string): string | undefined {
  const parser = new Parser();
  let tokens = 0;
  for (const token of new Lexer().lex(text)) {
    Array.from(parser.next(token));
    tokens += 1;
    if (parser.stack.length > MAX_YAML_LEVELS) return TOO_DEEP;
    if (tokens > MAX_TOKENS) return `it has more than the limit of ${MAX_TOKENS.toLocaleString('en')} words and signs`;
  }
  return undefined;
}
