import { existsSync, mkdtempSync, renameSync, symlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Plugin, rolldown } from 'rolldown';
import { inject } from 'vitest';

/** Our code finds policies and scripts beside its own source file, so each part goes on naming that file. */
const keepSourcePaths: Plugin = {
  name: 'keep-source-paths',
  transform: (code, id) =>
    code
      .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href))
      .replaceAll('import.meta.dirname', JSON.stringify(dirname(id))),
};

/**
 * Joins a program and our own sources, as bin/build.js does for the package, and resolves the file to start. A crash
 * test starts a hundred bots, and finding and linking a thousand files was a third of each. All test files of a run
 * share the result, and with it Node's compiled code.
 */
export async function bundleProgram(source: string): Promise<string> {
  const folder = join(inject('compiled'), basename(source, '.ts'));
  if (!existsSync(folder)) {
    const draft = mkdtempSync(`${folder}-`);
    await writeBundle(source, draft);
    try {
      renameSync(draft, folder);
    } catch (error) {
      // Another worker may have been faster, and bots already run from its files.
      if (!existsSync(folder)) throw error;
    }
  }
  return join(folder, 'main.mjs');
}

async function writeBundle(source: string, folder: string): Promise<void> {
  const root = join(import.meta.dirname, '../..');
  const bundle = await rolldown({
    input: { main: join(root, source) },
    cwd: root,
    platform: 'node',
    external: (specifier) => !specifier.startsWith('.') && !isAbsolute(specifier),
    plugins: [keepSourcePaths],
  });
  await bundle.write({ dir: folder, entryFileNames: '[name].mjs', chunkFileNames: '[name]-[hash].mjs' });
  await bundle.close();
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
}
