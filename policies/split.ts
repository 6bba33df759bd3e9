export interface PolicyText {
  readonly file: string;
  /** The line on which `text` begins, counted from 1. */
  readonly line: number;
  /** The text runs from the annotations to the closing semicolon, and includes the comments within. */
  readonly text: string;
}

const BLANK_OR_COMMENT = /^(?:\s|\/\/[^\n]*)+/;
/** A token is a quoted text, a comment, a semicolon, or a run of anything else. */
const TOKEN = /"(?:[^"\\]|\\[\s\S])*"|\/\/[^\n]*|;|[^"/;]+|[\s\S]/g;

/**
 * Cuts a file into policies. Bascule does this itself because Cedar, given a whole file, renames the policies to `policy0`,
 * `policy1` … and the names people see in answers and in the audit would be lost. In Cedar a semicolon outside of
 * texts and comments always ends a policy. Text that is no policy comes back too, for the parser to refuse.
 */
export function splitPolicies(file: string, text: string): readonly PolicyText[] {
  // A lone CR ends a comment too, or the first comment would swallow every rule.
  const source = text.replaceAll(/\r(?!\n)/g, '\n');
  const policies: PolicyText[] = [];
  const ends = [...source.matchAll(TOKEN)].filter(([token]) => token === ';').map(({ index }) => index + 1);
  let start = 0;
  let line = 1;
  for (const end of [...ends, source.length]) {
    const raw = source.slice(start, end);
    const skipped = BLANK_OR_COMMENT.exec(raw)?.[0].length ?? 0;
    if (skipped < raw.length) policies.push({ file, line: line + lineAt(raw, skipped) - 1, text: raw.slice(skipped) });
    line += lineAt(raw, raw.length) - 1;
    start = end;
  }
  return policies;
}

/** How deeply the brackets of a policy are nested, outside of its texts and comments. */
export function bracketDepthOf(policy: string): number {
  const code = policy.replaceAll(TOKEN, (token) => (/^("|\/\/)/.test(token) ? '' : token));
  let depth = 0;
  let deepest = 0;
  for (const [bracket] of code.matchAll(/[()[\]{}]/g)) {
    depth += '([{'.includes(bracket) ? 1 : -1;
    deepest = Math.max(deepest, depth);
  }
  return deepest;
}

/** The line of the character at `index`, counted from 1. */
export function lineAt(source: string, index: number): number {
  return source.slice(0, index).split('\n').length;
}
