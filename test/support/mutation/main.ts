import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { refusedByCompiler } from './compiler.ts';
import { describeMutant, drawSample, instrument, type Mutant } from './mutants.ts';
import { MutationRun } from './mutation-run.ts';
import { AREA_NAMES, filesInScope } from './scope.ts';
import { nameOf, TestRunner } from './test-runner.ts';

/** `npm run mutate` puts a sample of mistakes into the code, and lists those that no test notices. */

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: String(randomInt(1e9)) },
    size: { type: 'string', default: '200' },
    in: { type: 'string', multiple: true },
    minutes: { type: 'string', default: 'Infinity' },
    workers: { type: 'string', default: String(Math.min(availableParallelism() + 1, 8)) },
    caught: { type: 'boolean', default: false },
  },
});

function refuse(why: string): never {
  console.error(why);
  process.exit(2);
}

function positiveNumber(option: 'size' | 'minutes' | 'workers'): number {
  const value = Number(values[option]);
  return value > 0 ? value : refuse(`--${option} takes a number above 0, not "${values[option]}".`);
}

const [size, minutes, workers] = [positiveNumber('size'), positiveNumber('minutes'), positiveNumber('workers')];
const log = (line: string) => console.log(`${(process.uptime() / 60).toFixed(1).padStart(5)} min  ${line}`);

function list(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${title} (${lines.length})\n${lines.map((line) => `  ${line}`).join('\n')}`);
}

const sources = filesInScope().filter(
  ({ area, name }) =>
    values.in?.some((wanted) => (AREA_NAMES.includes(wanted) ? wanted === area : name.startsWith(wanted))) ?? true,
);
if (sources.length === 0) refuse(`--in takes one of ${AREA_NAMES.join(', ')}, or the beginning of a path in them.`);
const instrumented = await instrument(sources);
const sample = drawSample(instrumented.mutants, values.seed, size);
log(`Drew ${sample.length} of ${instrumented.mutants.length} mutants with --seed ${values.seed}`);

const code = new Map([...instrumented.code].filter(([name]) => sample.some(({ file }) => file.name === name)));
const runner = await TestRunner.start(code, workers);
const mutationRun = new MutationRun(runner, sample, instrumented, log);
const files = await runner.findFiles(positionals);
if (files.length === 0) refuse(`No test file matches ${positionals.join(' ')}.`);

await mutationRun.survey(files);
const reached = sample.filter((mutant) => mutationRun.isReached(mutant));
log(`The quick tests reach ${reached.length} of the mutants; ${mutationRun.unusable.length} files fail without any`);
await mutationRun.tryEachInTests();
await mutationRun.tryEachAtLoad();
log(`Tried those that act while a module loads, ${mutationRun.left.length} left`);
const refused = refusedByCompiler(mutationRun.left);
for (const [mutant, error] of refused) mutationRun.caught.set(mutant, error);
log(`The compiler refuses ${refused.size}, ${mutationRun.left.length} left`);
list('Left for the other tests', mutationRun.left.map(describeMutant));
const notRun = await mutationRun.tryAllTogether(files, () => process.uptime() > minutes * 60);
await runner.close();

const describeSurvivor = (mutant: Mutant) =>
  describeMutant(mutant) + (mutationRun.isReached(mutant) ? '' : '  (not reached)');
const byPlace = (a: Mutant, b: Mutant) => a.file.name.localeCompare(b.file.name) || a.start - b.start;
if (values.caught)
  list(
    'Caught',
    [...mutationRun.caught].map(([mutant, by]) => `${describeMutant(mutant)}\n      ${by}`),
  );
list('Not counted, since they fail without a mutant or by none alone', mutationRun.unusable);
list('Not run', notRun.map(nameOf));
list('Survivors', mutationRun.left.sort(byPlace).map(describeSurvivor));
console.log();
for (const [area, drawn] of Map.groupBy(sample.toSorted(byPlace), ({ file }) => file.area))
  console.log(
    `${area.padEnd(11)} ${drawn.filter((mutant) => mutationRun.caught.has(mutant)).length} of ${drawn.length}`,
  );
log(`Caught ${mutationRun.caught.size} of ${sample.length}, ${refused.size} of them by the compiler alone`);
// Vitest has set the exit code for the tests that failed, as they should.
process.exit(0);
