import { existsSync, mkdtempSync, renameSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Plugin, rolldown } from 'rolldown';
import { inject } from 'vitest';

/** These libraries look for files of their own, or are also loaded with `require` and must not exist twice. */
const LEFT_OUT = /^(ssh2|node-ssh|pino|undici|pg|discord\.js|@discordjs\/.*)$/;

/** Our code finds policies and scripts beside its own source file, so each part goes on naming that file. */
const keepSourcePaths: Plugin = {
  name: 'keep-source-paths',
  transform: (code, id) =>
    code
      .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href))
      .replaceAll('import.meta.dirname', JSON.stringify(dirname(id))),
};

/**
 * Joins a program, our own sources and most libraries, and resolves the file to start. A crash test starts a hundred
 * bots, and finding and linking two thousand files would be half of each. All test files of a run share the result, and
 * with it Node's compiled code. The package, which joins only our own sources, has its own test.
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
    external: LEFT_OUT,
    plugins: [keepSourcePaths],
  });
  await bundle.write({
    dir: folder,
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name]-[hash].mjs',
    // Node reads plain ASCII fastest. Names and lines stay readable.
    comments: false,
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
  });
  await bundle.close();
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
}
