// @ts-check
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';

/**
 * Writes `dist/`, which the package and the image run: Node refuses TypeScript below `node_modules`. The packages that
 * Bascule needs stay outside, so that npm installs, audits and updates them as any others, apart from {@link BUNDLED}.
 */
const root = resolve(import.meta.dirname, '..');
const dist = join(root, 'dist');
const sources = ['src', 'handlers', 'adapters', 'policies'];
/** Hundreds of small files that every start would look up one by one. They need no other package and open no connection. */
const BUNDLED = ['kysely', 'yaml', 'zod'];

/** A bundled file finds what is beside its source at the same path below `dist/`. */
const besideSource = {
  name: 'beside-source',
  /** @param {string} code @param {string} id */
  transform(code, id) {
    if (/\bimport\.meta\.(filename|resolve)\b/.test(code)) throw new Error(`${id}: use import.meta.url or dirname`);
    if (!/\bimport\.meta\.(url|dirname)\b/.test(code)) return;
    const file = relative(root, id).split(sep).join('/');
    return {
      code: code
        .replace(/\bimport\.meta\.url\b/g, `new URL(${JSON.stringify(file)}, import.meta.url).href`)
        .replace(/\bimport\.meta\.dirname\b/g, `(import.meta.dirname + ${JSON.stringify(`/${dirname(file)}`)})`),
      map: null,
    };
  },
};

async function build() {
  const { rolldown } = await import('rolldown');
  rmSync(dist, { recursive: true, force: true });
  const bundle = await rolldown({
    input: join(root, 'src/main.ts'),
    cwd: root,
    platform: 'node',
    external: (id) => /^[^./]/.test(id) && !BUNDLED.includes(id),
    plugins: [besideSource],
  });
  await bundle.write({
    dir: dist,
    format: 'esm',
    chunkFileNames: '[name].js',
    sourcemap: true,
    // V8 keeps every source in memory, at two bytes a character if one of them needs that. Names and lines stay readable.
    comments: false,
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
  });
  await bundle.close();
  for (const name of BUNDLED) cpSync(join(root, 'node_modules', name, 'LICENSE'), join(dist, 'licenses', name));
  for (const entry of sources.flatMap((name) =>
    readdirSync(join(root, name), { recursive: true, withFileTypes: true }),
  )) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile() && !/\.(ts|md)$/.test(file)) cpSync(file, join(dist, relative(root, file)));
  }
}

// `npm ci --omit=dev` runs `prepare` too. It installs no bundler, and needs none: a checkout runs its sources.
const install = ['ci', 'install'].includes(process.env['npm_command'] ?? '');
await build().catch((/** @type {NodeJS.ErrnoException} */ error) => {
  if (!install || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  process.stdout.write('dist/ was not built, since the development packages are not installed.\n');
});
