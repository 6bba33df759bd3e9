import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import { PROJECTS } from '../../vitest.config.ts';
import { changedFiles, changedLines, filesIn, mainBase } from '../check/changes.ts';
import { isSource, mirroredTests } from '../check/mirrored-tests.ts';
import { instrument } from './instrument.ts';
import { FOLDER_VARIABLE, type List, note, readNotes, writeSources } from './notes.ts';

// `npm run conditions -- [--base REV] [--whole] [--in PATH]… [--workers N] [TEST…]` drops each condition in the changed
// lines once, and lists those that no everyday test misses. docs/internals/random-tests.md explains the options.

/** A mistake is listed under the first of these that any test has noted for it. */
const HEADINGS: readonly (readonly [List, string])[] = [
  ['caught', 'Caught'],
  ['missed', 'No test fails'],
  ['not-repeated', 'Decides only in tests that cannot be repeated'],
];

const { values: options, positionals: namedTests } = parseArgs({
  allowPositionals: true,
  options: {
    base: { type: 'string' },
    in: { type: 'string', multiple: true },
    whole: { type: 'boolean' },
    workers: { type: 'string' },
  },
});

function instrumentWantedFiles() {
  const base = options.whole ? undefined : (options.base ?? mainBase());
  if (!base && !options.whole) throw new Error('Git knows no branch main here. Add --base COMMIT or --whole.');
  const present = options.in ? filesIn(...options.in) : filesIn('.').filter(isSource);
  const changed = new Set(base ? changedFiles(base) : present);
  return present
    .filter((file) => changed.has(file) && file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .map((file) => {
      const isWanted = base ? changedLines(base, file) : () => true;
      return { file, ...instrument(file, readFileSync(file, 'utf8'), isWanted) };
    })
    .filter(({ mistakes }) => mistakes.length > 0);
}

/** The tests of these files, and the others in the same folders. */
function testsNear(files: readonly string[]): string[] {
  const tests = globSync('test/**/*.test.ts');
  const folders = new Set(files.map((file) => dirname(`test/${file}`)));
  const beside = tests.filter((test) => folders.has(dirname(test)));
  return [...new Set([...files.flatMap((file) => mirroredTests(file, tests)), ...beside])];
}

async function runEverydayTests(filters: readonly string[]): Promise<void> {
  const everyday = PROJECTS[0]!;
  const vitest = await startVitest('test', [...filters], {
    ...everyday,
    ...(options.workers && { maxWorkers: Number(options.workers) }),
    config: false,
    watch: false,
    // Mistakes leave stray errors behind, which Vitest would report. The real failures are noted before any is made.
    reporters: [{}],
    silent: true,
    globalSetup: ['test/support/setup/memory-disk.ts', 'test/support/setup/compile-cache.ts'],
    setupFiles: ['test/support/setup/drop-conditions.ts', ...everyday.setupFiles],
  });
  const modules = vitest.state.getTestModules();
  console.log(`Test files run: ${modules.length}`);
  for (const module of modules) {
    const [error] = module.errors();
    if (error) note('failing', `${module.relativeModuleId}: ${error.message.split('\n')[0]}`);
    else if (['queued', 'pending'].includes(module.state())) note('failing', `${module.relativeModuleId}: did not end`);
  }
}

function printList(mistakes: readonly string[]): void {
  const print = (heading: string, entries: readonly string[]) =>
    console.log([`\n${heading} (${entries.length})`, ...entries].join('\n  '));
  const lists = HEADINGS.map(([list, heading]) => ({ heading, noted: readNotes(list) }));
  const headingOf = (mistake: string) => lists.find(({ noted }) => noted.has(mistake))?.heading ?? 'Decides in no test';
  const groups = Map.groupBy(mistakes, headingOf);

  console.log(`The tests caught ${groups.get('Caught')?.length ?? 0} of ${mistakes.length} dropped conditions.`);
  for (const [heading, entries] of groups) if (heading !== 'Caught') print(heading, entries);
  const failing = [...readNotes('failing')];
  if (failing.length > 0) print('Not counted, since they fail with all conditions', failing);
}

const files = instrumentWantedFiles();
if (files.length === 0) {
  console.log('These lines have no conditions to drop.');
  process.exit(0);
}

const folder = mkdtempSync(join(tmpdir(), 'bascule-conditions-'));
process.env[FOLDER_VARIABLE] = folder;
try {
  writeSources(Object.fromEntries(files.map(({ file, code }) => [pathToFileURL(file).href, code])));
  const tests = namedTests.length > 0 ? namedTests : testsNear(files.map(({ file }) => file));
  // Without a filter, Vitest would run every test.
  if (tests.length > 0) await runEverydayTests(tests);
  printList(files.flatMap(({ mistakes }) => mistakes));
} finally {
  rmSync(folder, { recursive: true });
}
// The list is advice. Vitest has set another code if a mistake left an error behind.
process.exit(0);
