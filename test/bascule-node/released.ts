import { execFileSync, spawnSync } from 'node:child_process';

/** The last commit with the program 1.8.0. A copy of the source without its history does not have it. */
const PARTS = '12e5b211~:adapters/ssh/agent/parts';

export const hasHistory = spawnSync('git', ['cat-file', '-e', PARTS]).status === 0;

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' });
const readPart = (name: string): string =>
  git('show', `${PARTS}/${name}`).replace(/^#include (\S+)$/gm, (_, included: string) => readPart(included).trimEnd());

export function releasedProgram(): string {
  const names = git('ls-tree', '--name-only', PARTS).match(/^\d\d-.*/gm) ?? [];
  return names.map(readPart).join('');
}
