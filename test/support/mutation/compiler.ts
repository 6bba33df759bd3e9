import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Mutant } from './mutants.ts';
import { ROOT } from './scope.ts';

/** Stryker prints a replacement without the brackets that its place may need. */
export function mutatedSource({ file: { content }, start, end, original, replacement }: Mutant): string {
  const needsBrackets = /&&|\|\||\?\?/.test(replacement) && !/^(case |default:|\{)/.test(original);
  return content.slice(0, start) + (needsBrackets ? `(${replacement})` : replacement) + content.slice(end);
}

/**
 * Returns the mutants that the type check of CI refuses, each with its first error. It works on a copy of the sources.
 * A name that a mutant leaves unused does not count: whoever made that mistake would have removed the name too.
 */
export function refusedByCompiler(mutants: readonly Mutant[]): Map<Mutant, string> {
  const copy = mkdtempSync(join(tmpdir(), 'bascule-mutants-'));
  const refused = new Map<Mutant, string>();
  try {
    for (const name of ['src', 'handlers', 'policies', 'package.json', 'tsconfig.json'])
      cpSync(join(ROOT, name), join(copy, name), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
    for (const mutant of mutants) {
      const { name, content } = mutant.file;
      const compilerOptions = { noUnusedLocals: false, noUnusedParameters: false, tsBuildInfoFile: 'checked.json' };
      const config = { extends: './tsconfig.json', compilerOptions, include: [], files: [name] };
      writeFileSync(join(copy, 'one.json'), JSON.stringify(config));
      writeFileSync(join(copy, name), mutatedSource(mutant));
      const tsc = spawnSync(join(ROOT, 'node_modules/.bin/tsc'), ['-p', 'one.json'], { cwd: copy, encoding: 'utf8' });
      if (tsc.error) throw tsc.error;
      writeFileSync(join(copy, name), content);
      // Errors of syntax are numbered below 2000, and would be a mistake in writing the mutant.
      const error = tsc.stdout
        .split('\n')
        .find((line) => line.startsWith(name) && /error TS([2-9]\d{3}|\d{5})/.test(line));
      if (error) refused.set(mutant, error);
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
  return refused;
}
