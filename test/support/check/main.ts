import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { relative, resolve, sep } from 'node:path';
import { changedFiles, filesIn, mainBase } from './changes.ts';
import { isSource, lacksEverydayTest, mirroredTests, needsAttacks } from './mirrored-tests.ts';

// `npm run check [FILE…]`: types, lint, all of `npm test`, the slow tests at the mirrored paths of the changed or named
// files, and the attacks if those files decide who may do what. It ends with advice, which never fails it.

const VITEST = ['run', '--config', 'test/vitest.config.ts', '--passWithNoTests'];
const SLOW_PROJECTS = ['attacks', 'slow', 'system'].flatMap((name) => ['--project', name]);
// Each worker loads the whole bot, which takes longer than most files do.
const WORKERS = ['--maxWorkers', String(availableParallelism())];

function namedFiles(names: readonly string[]): string[] {
  // npm runs a script at the root, wherever it was typed.
  const paths = names.map((name) => relative('.', resolve(process.env['INIT_CWD'] ?? '.', name)));
  return paths.flatMap((path) => {
    if (path.split(sep)[0] === '..') refuse(`${resolve(path)} is outside the project.`);
    if (!existsSync(path || '.')) refuse(`There is no file ${path}. Name files or folders: npm run check -- FILE`);
    if (statSync(path || '.').isFile()) return [path];
    const inside = filesIn(path || '.');
    return inside.length > 0 ? inside : refuse(`The folder ${path} has no files to check.`);
  });
}

function refuse(why: string): never {
  console.error(why);
  process.exit(2);
}

/** The output is printed at the end, so that parts which run side by side do not mix. */
async function passes(name: string, program: string, args: readonly string[]): Promise<boolean> {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const output: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
  const [status] = await once(child, 'close');
  console.log(status === 0 ? `passed: ${name}` : `${Buffer.concat(output)}\nFAILED: ${name}`);
  return status === 0;
}

const names = process.argv.slice(2);
const base = mainBase();
const files =
  names.length > 0
    ? namedFiles(names)
    : changedFiles(base ?? refuse('Git knows no branch main here. Name the files: npm run check -- FILE'));
if (files.length === 0) refuse('Nothing differs from the branch main. Name the files: npm run check -- FILE');

const allTests = globSync('test/**/*.test.ts').filter((test) => !test.startsWith('test/system/emulated-node/'));
const mirrored = [...new Set(files.flatMap((file) => mirroredTests(file, allTests)))].sort();
console.log(
  [`checking ${files.length} changed files with npm test, and these of their own:`, ...mirrored].join('\n  '),
);

const present = files.filter((file) => existsSync(file));
const sources = present.filter((file) => isSource(file) && file.endsWith('.ts'));
const lint = ['check', '--error-on-warnings', '--no-errors-on-unmatched', '--files-ignore-unknown=true'];
const results = await Promise.all([
  passes('types', 'npm', ['run', '--silent', 'typecheck']),
  present.length === 0 || passes('lint and format', 'biome', [...lint, ...present]),
  sources.length === 0 || passes('lint with types', 'oxlint', ['--no-error-on-unmatched-pattern', ...sources]),
  passes('npm test', 'npm', ['test', '--silent']),
  mirrored.length === 0 || passes('slow tests', 'vitest', [...VITEST, ...SLOW_PROJECTS, ...WORKERS, ...mirrored]),
  !files.some(needsAttacks) || passes('attacks', 'npm', ['run', '--silent', 'test:attacks', '--', ...WORKERS]),
]);

const untested = present.filter((file) => lacksEverydayTest(file, allTests));
if (untested.length > 0) console.log(['These changed files have no everyday test:', ...untested].join('\n  '));

// A test that fails catches nothing, so the list would mislead.
if (base && sources.length > 0 && results.every(Boolean)) {
  console.log(
    'Advice: no everyday test needs these changed conditions. Add a row where dropping one could hurt a user.',
  );
  spawnSync('npm', ['run', '--silent', 'conditions'], { stdio: 'inherit' });
}
process.exitCode = results.every(Boolean) ? 0 : 1;
