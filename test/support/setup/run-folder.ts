import { mkdtempSync, rmSync } from 'node:fs';

/**
 * Makes a folder that lasts as long as Vitest's process. A teardown would be too early: Vitest runs it before it waits
 * for its last workers, and each of those writes its compile cache as it stops.
 */
export function makeRunFolder(prefix: string): string {
  const folder = mkdtempSync(prefix);
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
