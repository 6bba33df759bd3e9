import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

/** What git knows about the files of the checkout. All paths begin at the root. */

const gitPaths = (verb: string, ...args: string[]) =>
  execFileSync('git', [verb, '-z', ...args], { encoding: 'utf8' })
    .split('\0')
    .filter(Boolean);

const newFiles = (...paths: string[]) => gitPaths('ls-files', '--others', '--exclude-standard', '--', ...paths);

export function filesIn(...paths: string[]): string[] {
  return [...gitPaths('ls-files', '--', ...paths), ...newFiles(...paths)].filter((file) => existsSync(file));
}

/** The commit at which this branch left the main branch, if git knows one. */
export function mainBase(): string | undefined {
  const bases = ['origin/main', 'main'].map((branch) =>
    spawnSync('git', ['merge-base', 'HEAD', branch], { encoding: 'utf8' }),
  );
  return bases.find(({ status }) => status === 0)?.stdout.trim();
}

/** What differs from a commit, committed or not. A deleted file counts, since its tests must go or pass. */
export function changedFiles(base: string): string[] {
  return [...gitPaths('diff', '--name-only', base), ...newFiles()];
}

/** Tells whether a line of the file, counted from 1, differs from a commit. */
export function changedLines(base: string, file: string): (line: number) => boolean {
  if (newFiles(file).length > 0) return () => true;
  const diff = execFileSync('git', ['diff', '--no-color', '--unified=0', base, '--', file], { encoding: 'utf8' });
  const hunks = [...diff.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))?/gm)].map(([, first, count = 1]) => ({
    first: Number(first),
    count: Number(count),
  }));
  return (line) => hunks.some(({ first, count }) => line >= first && line < first + count);
}
