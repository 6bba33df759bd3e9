import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Finds what a shell would run for this name. The folders that npm adds only for its own scripts do not count. */
export function findProgram(name: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  return (env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => folder !== '' && !folder.endsWith(join('node_modules', '.bin')))
    .map((folder) => join(folder, file))
    .find((path) => existsSync(path));
}
