import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Tools for maintainers are not part of `npm ci`. They are installed at their first use, from their own lock file. */

/** From here they find the project's Vitest, and no search for tests or sources finds them. */
export const TOOLS_FOLDER = join(import.meta.dirname, '../../../node_modules/.cache/tools');

function installTools(): void {
  const wanted = hash('sha256', readFileSync(join(import.meta.dirname, 'package-lock.json')));
  const stamp = join(TOOLS_FOLDER, 'node_modules/.installed');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted) return;
  mkdirSync(TOOLS_FOLDER, { recursive: true });
  for (const name of ['package.json', 'package-lock.json', '.npmrc'])
    copyFileSync(join(import.meta.dirname, name), join(TOOLS_FOLDER, name));
  console.log('Installing the tools of test/support/tools/package.json');
  const options = ['--include=dev', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  execFileSync('npm', ['ci', ...options], { cwd: TOOLS_FOLDER, stdio: ['ignore', 'inherit', 'inherit'] });
  writeFileSync(stamp, wanted);
}

if (import.meta.main) installTools();
