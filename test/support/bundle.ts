import { symlinkSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Plugin, rolldown } from 'rolldown';

/** Our code finds policies and scripts beside its own source file, so each part goes on naming that file. */
const keepSourcePaths: Plugin = {
  name: 'keep-source-paths',
  transform: (code, id) =>
    code
      .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href))
      .replaceAll('import.meta.dirname', JSON.stringify(dirname(id))),
};

/**
 * Joins a program and our own sources into files in `folder`, as bin/build.js does for the package, and resolves
 * the one to start. A crash test starts a hundred bots, and finding and linking a thousand files was a third of each.
 */
export async function bundleProgram(source: string, folder: string): Promise<string> {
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
  return join(folder, 'main.mjs');
}
