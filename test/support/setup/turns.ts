import { readFileSync } from 'node:fs';

/** A landing runs one in so many of the dear files. */
export const TURNS = 8;

export interface DearFile {
  readonly path: string;
  readonly seconds: number;
}

/** Each line of the list has a file's seconds and its path. */
export function readDearFiles(): readonly DearFile[] {
  const lines = readFileSync(new URL('../../../.ci/dear-files.txt', import.meta.url), 'utf8').split('\n');
  return lines
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map((line) => {
      const [seconds, path = ''] = line.trim().split(/\s+/);
      return { path, seconds: Number(seconds) };
    });
}

/** The dearest file goes first, and each joins the turn that is shortest so far, so that all take about equally long. */
export function dealIntoTurns(files: readonly DearFile[]): readonly (readonly DearFile[])[] {
  const turns = Array.from({ length: TURNS }, () => ({ seconds: 0, files: [] as DearFile[] }));
  for (const file of files.toSorted((a, b) => b.seconds - a.seconds)) {
    const shortest = turns.reduce((best, turn) => (turn.seconds < best.seconds ? turn : best));
    shortest.files.push(file);
    shortest.seconds += file.seconds;
  }
  return turns.map((turn) => turn.files);
}

/**
 * The paths of the dear files whose turn it is not. The hash of the tree chooses, so that a second try of the same code
 * cannot dodge a failure. Without a hash, every file runs.
 */
export function filesThatWait(tree: string | undefined, files = readDearFiles()): readonly string[] {
  if (!tree) return [];
  const chosen = Number(BigInt(`0x${tree}`) % BigInt(TURNS));
  return dealIntoTurns(files).flatMap((turn, index) => (index === chosen ? [] : turn.map(({ path }) => path)));
}
