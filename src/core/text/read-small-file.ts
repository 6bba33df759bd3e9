import { closeSync, openSync, readSync } from 'node:fs';
import { MIB } from '../basics/byte-units.ts';
import { decodeText } from './decode-text.ts';
import { describeFileError } from './file-problem.ts';

/** A config of 10,000 people, or a file of 5,000 policies, is smaller. */
export const MAX_WRITTEN_FILE_BYTES = MIB;

export type ReadText =
  | { readonly text: string }
  /** `problem` names the file. With `isUnreadable`, the fault is in its path or rights, and not in what it holds. */
  | { readonly problem: string; readonly isUnreadable: boolean };

/** Reads a file that people write, such as the config. Of a log or a disk that is named by mistake, it reads little. */
export function readSmallFile(path: string): ReadText {
  let bytes: Buffer;
  try {
    bytes = readAtMost(path, MAX_WRITTEN_FILE_BYTES + 1);
  } catch (error) {
    return { problem: describeFileError(path, error), isUnreadable: true };
  }
  if (bytes.length > MAX_WRITTEN_FILE_BYTES)
    return { problem: `${path} is larger than the limit of ${MAX_WRITTEN_FILE_BYTES / MIB} MiB`, isUnreadable: false };
  try {
    return { text: decodeText(bytes) };
  } catch (error) {
    return { problem: `${path} ${(error as Error).message}`, isUnreadable: false };
  }
}

/** A pipe has no size that could be asked for first. */
function readAtMost(path: string, limit: number): Buffer {
  const buffer = Buffer.allocUnsafe(limit);
  const file = openSync(path, 'r');
  try {
    let length = 0;
    while (length < limit) {
      const count = readSync(file, buffer, length, limit - length, null);
      if (count === 0) break;
      length += count;
    }
    return buffer.subarray(0, length);
  } finally {
    closeSync(file);
  }
}
