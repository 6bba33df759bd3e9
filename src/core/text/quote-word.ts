/** Quotes a value where needed, so that the parser of commands reads it back unchanged. */
export function quoteWord(value: string): string {
  if (/^[^\s"'“”„‟‘’‚«»‹›\\]+$/.test(value)) return value;
  const escaped = value.replace(/["”\\]/g, '\\$&');
  // Two backslashes before the first letter would be read as a Windows share, so a single one there is not escaped.
  if (/^\\[\p{L}\p{N}]/u.test(value)) return `"${escaped.slice(1)}"`;
  return `"${escaped}"`;
}
