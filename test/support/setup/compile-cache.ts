import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { makeRunFolder } from './run-folder.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** A folder for files that tests share. It is removed after the run. */
    compiled: string;
  }
}

/**
 * Gives every Node of the tests one cache for compiled code, which the next run finds again. Without it, each worker and
 * each `bascule` that a test starts strips the types of a thousand files anew, which is half of its start. Node checks
 * each entry against its source.
 */
export default function compileCache(project: TestProject): void {
  const folder = makeRunFolder(join(tmpdir(), 'bascule-compiled-'));
  project.provide('compiled', folder);
  process.env['NODE_COMPILE_CACHE'] ??= join(project.config.root, 'node_modules/.cache/tests');
}
