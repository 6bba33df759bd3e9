/** Finds what a page of the manual shows to be typed or copied. */

export interface CodeBlock {
  readonly language: string;
  readonly text: string;
}

const FENCED = /^( *)```(\w*)\n([\s\S]*?)^ *```$/gm;

/** A block in a list is indented as a whole, which is no part of its text. */
export const codeBlocks = (page: string): readonly CodeBlock[] =>
  [...page.matchAll(FENCED)].map(([, indent = '', language = '', text = '']) => ({
    language,
    text: text.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  }));

/** Every line of a block and every piece of inline code. */
export function codeLines(page: string): readonly string[] {
  const inBlocks = codeBlocks(page).flatMap(({ text }) => text.replaceAll(/\\\n */g, '').split('\n'));
  const inline = [...page.replaceAll(FENCED, '').matchAll(/`([^`\n]+)`/g)].map(([, code = '']) =>
    // A table needs a backslash before each pipe.
    code.replaceAll('\\|', '|'),
  );
  return [...new Set([...inBlocks, ...inline].map((line) => line.trim()))];
}

/** These are the ways to call the program. What follows one of them are its arguments. */
const CALLS = [
  /bascule/,
  /npx (?:--no )?(?:-- )?bascule/,
  /npm run (?:--silent )?bascule --/,
  /node (?:src\/main\.ts|bin\/bascule\.cjs)/,
  /docker (?:compose )?(?:run|exec) .*(?: bascule| bin\/bascule\.cjs)/,
];
const CALL = new RegExp(`^(?:\\$ )?(?:sudo )?(?:\\w+=\\S* )*(?:${CALLS.map(({ source }) => source).join('|')}) (.+)`);

/** The arguments of each call of `bascule` in a line for a shell. */
export function basculeCalls(line: string): readonly (readonly string[])[] {
  return line
    .replace(/ +# .*/, '')
    .split(/ +(?:\||&&|;|\d?>>?|<) +/)
    .flatMap((command) => CALL.exec(command)?.[1] ?? [])
    .map((rest) => (rest.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replaceAll(/["']/g, '')));
}

/** The reader puts a value of their own in the place of `GUEST` or `…`. */
export const isPlaceholder = (word: string): boolean => /^@?[A-Z][A-Z_-]+$|…/.test(word);
