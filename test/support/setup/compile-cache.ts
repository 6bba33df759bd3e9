import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { makeRunFolder } from './run-folder.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** A folder for compiled code and other files that tests share. It is removed after the run. */
    compiled: string;
  }
}

/**
 * Gives every Node of a run of tests one cache for compiled code. Without it, each `bascule` that a test starts strips
 * the types of a thousand files anew, which is half of its start. Node checks each entry against its source.
 */
export default function compileCache(project: TestProject): void {
  const folder = makeRunFolder(join(tmpdir(), 'bascule-compiled-'));
  project.provide('compiled', folder);
  process.env['NODE_COMPILE_CACHE'] ??= folder;
}
