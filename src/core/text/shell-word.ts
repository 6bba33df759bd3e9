/** Quotes a word of a line that people paste into a shell, since names of data sets and snapshots may hold blanks. */
export function quoteForShell(word: string): string {
  if (/^[\w./:@=-]+$/.test(word)) return word;
  return `'${word.replaceAll("'", "'\\''")}'`;
}
