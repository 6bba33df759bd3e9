import { listFirstNames } from '../text/format.ts';

/**
 * The client of a Backup Server skips what it cannot read, and succeeds. vzdump logs those lines as `INFO:`, and its
 * task ends with `OK`. Files that vanished and mount points that were skipped are no loss, so they do not count.
 */
const SKIPPED_FILE_LINES = [
  /failed to open file: (".*"): access denied$/,
  /warning: stale file handle encountered while reading: (".*")/,
  /warning: file size (?:shrunk|increased) while reading: (".*"), file will be /,
];

const MAX_NAMED = 8;

/** Returns the name, in its quotes, of the file or folder that this log line reports as missing or cut. */
export const skippedFileIn = (line: string): string | undefined =>
  SKIPPED_FILE_LINES.map((pattern) => pattern.exec(line.trimEnd())?.[1]).find(Boolean);

export const describeSkippedFiles = (names: readonly string[]): string =>
  `The backup is incomplete: ${listFirstNames([...new Set(names)], MAX_NAMED)} could not be read.`;
