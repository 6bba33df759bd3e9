// @ts-check
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import launcher from './bascule.cjs';
import { copyLicences, isExternal, withoutUnused } from './bundled.js';

/** Writes `dist/`, which the package and the image run: Node refuses TypeScript below `node_modules`. */
const root = resolve(import.meta.dirname, '..');
const dist = join(root, 'dist');
const sources = ['src', 'handlers', 'adapters', 'policies'];
/** Compiled in advance, with all that they import. */
const STARTED = [
  'src/main.ts',
  'src/cli/start.ts',
  'src/cli/connect-ssh.ts',
  'adapters/slack/index.ts',
  'src/cli/rehearsal.ts',
];
/** The launcher runs the first, which spares Node its loader of modules. */
const ENTRIES = {
  'bascule.cjs': "require('./compiled.cjs').load('./main.cjs').run();\n",
  'main.js': "#!/usr/bin/env node\nimport './bascule.cjs';\n",
};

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
    input: [join(root, 'src/main.ts'), join(root, 'src/cli/rehearsal.ts')],
    cwd: root,
    platform: 'node',
    // By the second undici leaves out its experimental parser, as it does within Node.
    transform: { define: { 'import.meta.main': 'false', esbuildDetection: 'true' } },
    external: isExternal,
    plugins: [besideSource, withoutUnused],
  });
  const { output } = await bundle.write({
    dir: dist,
    // V8 can keep the compiled code of scripts. And an `import` of `node:http` would load the undici within Node too.
    format: 'cjs',
    strict: true,
    dynamicImportInCjs: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].cjs',
    sourcemap: true,
    // V8 keeps every source in memory, at two bytes a character if one of them needs that. Names and lines stay readable.
    comments: false,
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
  });
  await bundle.close();
  const chunks = output.filter((file) => file.type === 'chunk');
  copyLicences(
    chunks.flatMap(({ moduleIds }) => moduleIds),
    join(dist, 'licenses'),
  );
  for (const entry of sources.flatMap((name) =>
    readdirSync(join(root, name), { recursive: true, withFileTypes: true }),
  )) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile() && !/\.(ts|md)$/.test(file)) cpSync(file, join(dist, relative(root, file)));
  }
  cpSync(join(root, 'bin/compiled.cjs'), join(dist, 'compiled.cjs'));
  for (const [name, text] of Object.entries(ENTRIES)) writeFileSync(join(dist, name), text);
  const started = chunks.filter(({ moduleIds }) => STARTED.some((file) => moduleIds.includes(join(root, file))));
  const node = launcher.findNode();
  if (node)
    execFileSync(node, [
      ...launcher.FLAGS,
      join(dist, 'compiled.cjs'),
      ...started.map(({ fileName }) => `./${fileName}`),
    ]);
}

// `npm ci --omit=dev` runs `prepare` too. It installs no bundler, and needs none: a checkout runs its sources.
const install = ['ci', 'install'].includes(process.env['npm_command'] ?? '');
await build().catch((/** @type {NodeJS.ErrnoException} */ error) => {
  if (!install || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  process.stdout.write('dist/ was not built, since the development packages are not installed.\n');
});
