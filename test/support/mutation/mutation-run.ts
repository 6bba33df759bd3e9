import { statSync } from 'node:fs';
import type { TestSpecification } from 'vitest/node';
import type { Instrumented, Mutant } from './mutants.ts';
import { type FileOutcome, nameOf, type Selection, type TestOutcome, type TestRunner } from './test-runner.ts';

/**
 * Looks for a test that fails for each mutant, at the least cost. Starting a process costs more than most tests do, so
 * mutants are switched while it runs. A mutant is caught only by a test that also passes without it.
 */

/** A mutant is tried alone against this many files. The others see all remaining mutants at once. */
const FILES_ALONE = 6;

const idsOf = (mutants: Iterable<Mutant>): string[] => [...mutants].map(({ id }) => id);
const hasFailed = (outcome: FileOutcome): boolean => outcome.hasFailed;
const isSlow = (file: TestSpecification): boolean => file.project.name === 'slow';

export class MutationRun {
  /** The test that has caught each mutant. */
  readonly caught = new Map<Mutant, string>();
  /** These failed without a mutant, or could not be blamed on one. */
  readonly unusable: string[] = [];
  readonly #runner: TestRunner;
  readonly #sample: readonly Mutant[];
  readonly #fileOf: Instrumented['fileOf'];
  readonly #log: (line: string) => void;
  readonly #reached = new Set<string>();
  /** Mutants that are reached only outside tests, as while a module loads. They cannot be switched on later. */
  readonly #atLoad = new Set<string>();
  #surveyed: FileOutcome[] = [];

  constructor(runner: TestRunner, sample: readonly Mutant[], { fileOf }: Instrumented, log: (line: string) => void) {
    this.#runner = runner;
    this.#sample = sample;
    this.#fileOf = fileOf;
    this.#log = log;
  }

  get left(): Mutant[] {
    return this.#sample.filter((mutant) => !this.caught.has(mutant));
  }

  isReached({ id }: Mutant): boolean {
    return this.#reached.has(id);
  }

  /** Runs the quick tests without mutants, to learn what each reaches and costs. */
  async survey(files: readonly TestSpecification[]): Promise<void> {
    const sources = new Set(this.#sample.map(({ file }) => file.name));
    const watched = [...this.#fileOf].filter(([, name]) => sources.has(name)).map(([id]) => id);
    const quick = files.filter((file) => !isSlow(file)).map((file) => ({ file }));
    let ended = 0;
    const outcomes = await this.#runner.run(quick, { watched }, () => {
      if (++ended % 100 === 0) this.#log(`${ended} of ${quick.length} quick files have run without mutants`);
      return false;
    });
    this.#noteReached(outcomes);
    const inTests = new Set(outcomes.flatMap(({ tests }) => tests.flatMap(({ reached }) => reached)));
    for (const id of this.#reached.difference(inTests)) this.#atLoad.add(id);
    // A test that needs a second try without a mutant would seem to catch every one.
    const isSteady = (outcome: FileOutcome) =>
      !outcome.hasFailed && outcome.tests.every(({ state }) => state === 'passed');
    this.unusable.push(...outcomes.filter((outcome) => !isSteady(outcome)).map(({ file }) => nameOf(file)));
    this.#surveyed = outcomes.filter(isSteady);
  }

  /** Tries each mutant against its cheapest files. In one round, each file has a mutant of its own. */
  async tryEachInTests(): Promise<void> {
    const switchable = this.left.filter(({ id }) => !this.#atLoad.has(id));
    const untried = new Map(switchable.map((mutant) => [mutant, this.#cheapestFiles(mutant)]));
    for (;;) {
      const round = new Map<TestSpecification, { mutant: Mutant; selection: Selection }>();
      for (const [mutant, selections] of untried) {
        const selection = selections.find(({ file }) => !round.has(file));
        if (!selection || this.caught.has(mutant)) continue;
        selections.splice(selections.indexOf(selection), 1);
        round.set(selection.file, { mutant, selection });
      }
      if (round.size === 0) return;
      const firstTry = Object.fromEntries([...round].map(([file, { mutant }]) => [file.moduleId, mutant.id]));
      const selections = [...round.values()].map(({ selection }) => selection);
      for (const { file, tests } of await this.#runner.run(selections, { firstTry })) {
        const catcher = tests.find(({ state }) => state === 'second-try');
        const mutant = round.get(file)?.mutant;
        if (mutant && catcher) this.caught.set(mutant, describeTest(file, catcher));
      }
      this.#log(`${round.size} tried, ${this.left.length} left`);
    }
  }

  /** Gives a process of its own to each mutant that is reached while a module loads. */
  async tryEachAtLoad(): Promise<void> {
    const failures = new Map<Mutant, FileOutcome>();
    for (const mutant of this.left.filter(({ id }) => this.#atLoad.has(id))) {
      const files = this.#cheapestFiles(mutant).slice(0, 2);
      const failure = (await this.#runner.run(files, { always: [mutant.id] }, hasFailed)).find(hasFailed);
      if (failure) failures.set(mutant, failure);
    }
    // The controls share their processes. A file takes part in a run only once.
    for (let waiting = [...failures]; waiting.length > 0; ) {
      const round = [...new Map(waiting.map((entry) => [entry[1].file, entry])).values()];
      const selections = round.flatMap(([mutant, { file }]) =>
        this.#cheapestFiles(mutant).filter((one) => one.file === file),
      );
      const passed = (await this.#runner.run(selections, {})).filter((outcome) => !outcome.hasFailed);
      for (const [mutant, failure] of round)
        if (passed.some(({ file }) => file === failure.file)) this.caught.set(mutant, describeFailure(failure));
      waiting = waiting.filter((entry) => !round.includes(entry));
    }
  }

  /**
   * Runs the other tests with all remaining mutants at once, and the slow ones last. One mutant may hide another, which
   * then counts as a survivor. Returns the files for which there was no time.
   */
  async tryAllTogether(files: readonly TestSpecification[], isTimeUp: () => boolean): Promise<TestSpecification[]> {
    const size = ({ moduleId }: TestSpecification) => statSync(moduleId).size;
    const slow = files.filter(isSlow).sort((a, b) => this.#kinship(b) - this.#kinship(a) || size(a) - size(b));
    let waiting = [...this.#surveyed.map(({ file }) => file), ...slow];
    while (waiting.length > 0 && this.left.length > 0 && !isTimeUp()) {
      const { left } = this;
      const always = idsOf(left);
      const selections = waiting.filter((file) => this.#mayCatch(file, left)).map((file) => ({ file }));
      const stops = (outcome: FileOutcome) => outcome.hasFailed || isTimeUp();
      const outcomes = await this.#runner.run(selections, { always, watched: always }, stops);
      this.#noteReached(outcomes);
      waiting = selections.map(({ file }) => file).filter((file) => !outcomes.some((outcome) => outcome.file === file));
      const failure = outcomes.find(hasFailed);
      // The rest of that file may catch another mutant.
      if (failure && (await this.#blame(failure))) waiting.unshift(failure.file);
      else if (failure) this.unusable.push(describeFailure(failure));
      this.#log(`${waiting.length} files to go, ${this.left.length} left`);
      if (outcomes.length === 0) break;
    }
    return this.left.length > 0 ? waiting : [];
  }

  #noteReached(outcomes: readonly FileOutcome[]): void {
    for (const { reachedOutsideTests, tests } of outcomes)
      for (const id of [...reachedOutsideTests, ...tests.flatMap(({ reached }) => reached)]) this.#reached.add(id);
  }

  /** Counts the remaining mutants that the folder of this test file is named after. */
  #kinship(file: TestSpecification): number {
    const [, folder = ''] = nameOf(file).replace('test/src/', 'test/').split('/');
    return this.left.filter((mutant) => mutant.file.name.split('/').includes(folder)).length;
  }

  /** What a module has set up at its loading is used by the tests that reach anything else in that module. */
  #reaches({ reached }: TestOutcome, { id, file }: Mutant): boolean {
    return this.#atLoad.has(id) ? reached.some((other) => this.#fileOf.get(other) === file.name) : reached.includes(id);
  }

  /** A file with many quick tests that reach the mutant is a table of cases for that code, so it comes first. */
  #cheapestFiles(mutant: Mutant): Selection[] {
    return this.#surveyed
      .map(({ file, tests }) => ({ file, tests: tests.filter((test) => this.#reaches(test, mutant)) }))
      .filter(({ tests }) => tests.length > 0)
      .map(({ file, tests }) => {
        const meanMs = tests.reduce((sum, { durationMs }) => sum + durationMs, 0) / tests.length;
        return { file, tests: tests.map(({ id }) => id), cost: (meanMs + 20) / Math.sqrt(tests.length) };
      })
      .sort((a, b) => a.cost - b.cost)
      .slice(0, FILES_ALONE);
  }

  /** A surveyed file is left out if it reaches none of the remaining mutants. */
  #mayCatch(file: TestSpecification, mutants: readonly Mutant[]): boolean {
    const tests = this.#surveyed.find((outcome) => outcome.file === file)?.tests;
    return tests?.some((test) => mutants.some((mutant) => this.#reaches(test, mutant))) ?? true;
  }

  /** Halves the suspects until one of them fails the test alone. Returns whether one did. */
  async #blame(failure: FileOutcome): Promise<boolean> {
    const { file } = failure;
    const test = failure.tests.find(({ state }) => state === 'failed');
    const fails = async (selection: Selection, mutants: readonly Mutant[]) =>
      (await this.#runner.run([selection], { always: idsOf(mutants) })).some(hasFailed);
    let selection: Selection = { file, tests: test && [test.id] };
    if (await fails(selection, [])) {
      // The test may need those before it.
      selection = { file };
      if (await fails(selection, [])) return false;
    }
    const find = async (suspects: readonly Mutant[]): Promise<Mutant | undefined> => {
      if (suspects.length === 0 || !(await fails(selection, suspects))) return undefined;
      if (suspects.length === 1) return suspects[0];
      const half = Math.ceil(suspects.length / 2);
      return (await find(suspects.slice(0, half))) ?? find(suspects.slice(half));
    };
    const reached = new Set([...failure.reachedOutsideTests, ...failure.tests.flatMap((one) => one.reached)]);
    const inTest = this.left.filter(({ id }) => test?.reached.includes(id));
    const others = this.left.filter(
      (one) => !inTest.includes(one) && (reached.has(one.id) || this.#atLoad.has(one.id)),
    );
    const culprit = (await find(inTest)) ?? (await find(others));
    if (!culprit) return false;
    this.caught.set(culprit, describeFailure(failure));
    this.#log(`${nameOf(file)} has caught the mutant at ${culprit.file.name}:${culprit.line}`);
    return true;
  }
}

const describeTest = (file: TestSpecification, test: TestOutcome | undefined): string =>
  `${nameOf(file)}: ${test ? `${test.name} (${test.error})` : 'outside its tests'}`;

const describeFailure = ({ file, tests }: FileOutcome): string =>
  describeTest(
    file,
    tests.find(({ state }) => state === 'failed'),
  );
