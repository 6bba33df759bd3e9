import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { TODAY } from './behaviour/recordings.ts';

/** A copy of the source without its history has no releases. */
export const hasHistory = spawnSync('git', ['cat-file', '-e', '9b70877'], { cwd: TODAY }).status === 0;

/** This is 0.14.0, as people have it. */
export const LAST_OF_FORMAT_8 = 'edc49cf05';

export const git = (...args: string[]): string => execFileSync('git', args, { cwd: TODAY, encoding: 'utf8' });

const SOURCE = ['src', 'handlers', 'adapters', 'policies'];

/** Lists the commits that are called "Release VERSION", newest first. */
export function releasedCommits(): string[] {
  if (!hasHistory) return [];
  const commits = git('log', '--format=%h', '--extended-regexp', '--grep=^Release [0-9]+\\.[0-9]+\\.[0-9]+$');
  return commits.trim().split('\n');
}

export const hasTodaysSource = (commit: string): boolean =>
  spawnSync('git', ['diff', '--quiet', commit, '--', ...SOURCE], { cwd: TODAY }).status === 0;

/** Unpacks these paths of a commit beside today's libraries. The caller removes the folder. */
export function unpackCommit(commit: string, paths = [...SOURCE, 'package.json']): string {
  const root = mkdtempSync(join(tmpdir(), 'bascule-release-'));
  git('archive', '--output', join(root, 'release.tar'), commit, '--', ...paths);
  execFileSync('tar', ['-xf', 'release.tar'], { cwd: root });
  symlinkSync(join(TODAY, 'node_modules'), join(root, 'node_modules'));
  return root;
}

export interface ReleasedProgram {
  readonly commit: string;
  readonly text: string;
}

/** The node program as that commit installs it, put together by the commit's own code. */
export async function programOf(commit: string): Promise<ReleasedProgram> {
  const folders = git('ls-tree', '--name-only', commit, 'adapters/ssh/agent', 'adapters/shell/node');
  const [folder = ''] = folders.split('\n');
  const root = unpackCommit(commit, [folder, 'package.json']);
  try {
    const { nodeProgram } = await import(pathToFileURL(join(root, folder, 'program.ts')).href);
    return { commit, text: nodeProgram() };
  } finally {
    rmSync(root, { recursive: true });
  }
}
