/** For a line that people paste into a shell: names of data sets and snapshots may hold blanks. */
export const shellWord = (word: string): string =>
  /^[\w./:@=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
