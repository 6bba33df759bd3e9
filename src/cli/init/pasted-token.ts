/** People paste an API token with blanks, quotes and line breaks, or with all that the terminal has shown. */

const NAME = /[^\s:/!=@"'│|,{}]+/.source;
const ID = String.raw`(${NAME}@${NAME}![A-Za-z][\w.-]*)`;
const SECRET = '([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})';

/**
 * Finds `user@realm!id=secret`, which a Backup Server writes with a colon, or says in a sentence what is missing. The last token counts, since older ones may
 * stand above it.
 */
export function readPastedToken(
  text: string,
  product: 'pve' | 'pbs' = 'pve',
): { readonly token: string } | { readonly problem: string } {
  const separator = product === 'pbs' ? ':' : '=';
  const example = `bascule@${product}!…${separator}…`;
  // A narrow terminal breaks the line anywhere.
  const withoutBlanks = text.replaceAll(/\s+/g, '');
  const line =
    lastMatch(text, `${ID}["']?\\s*[=:]\\s*["']?${SECRET}`) ?? lastMatch(withoutBlanks, `${ID}[=:]${SECRET}`);
  if (line) return { token: line.slice(1, 3).join(separator) };
  // The table of `pveum user token add` shows id and secret in separate rows.
  const [id, secret] = [lastMatch(text, ID)?.[1], lastMatch(withoutBlanks, SECRET)?.[1]];
  if (id && secret) return { token: `${id}${separator}${secret}` };
  if (secret) return { problem: `This is only the secret. Paste the whole line: ${example}` };
  if (id) return { problem: `The secret of ${id} is missing. Paste the whole line that the block has printed last.` };
  return { problem: `There is no token in this. Paste the line that the block has printed last: ${example}` };
}

const lastMatch = (text: string, pattern: string) => [...text.matchAll(new RegExp(pattern, 'gi'))].at(-1);
