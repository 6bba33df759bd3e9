import { join, relative } from 'node:path';
import {
  BaseSequencer,
  createVitest,
  type Reporter,
  type TestModule,
  type TestSpecification,
  type Vitest,
} from 'vitest/node';
import { PROJECTS } from '../../vitest.config.ts';
import { withBoundedLoops } from './loops.ts';
import { ROOT } from './scope.ts';
import type { Switches } from './switch.ts';

/** Runs the project's tests on instrumented code. That code is served from memory: no source file is ever written. */

/** A test file, or some of its tests by their ids. */
export interface Selection {
  readonly file: TestSpecification;
  readonly tests?: readonly string[];
}

export interface TestOutcome {
  readonly id: string;
  readonly name: string;
  /** `second-try` has failed once and then passed. */
  readonly state: 'passed' | 'second-try' | 'failed';
  /** How its first failure begins. */
  readonly error: string;
  readonly durationMs: number;
  readonly reached: readonly string[];
}

export interface FileOutcome {
  readonly file: TestSpecification;
  readonly hasFailed: boolean;
  readonly reachedOutsideTests: readonly string[];
  readonly tests: readonly TestOutcome[];
}

/** System tests start the bot as a process of its own, from the files on disk, where no mutant is. */
const IN_PROCESS = ['everyday', 'attacks', 'slow'];
/** These compare generated files with the code, so they are golden files too. */
const GENERATED = 'test/integration/manual/';
const PRODUCT_SOURCE = /^(src|handlers|policies|adapters)\/.*\.ts$/;
/** Most mistakes show as a card that never comes. Tests wait this long for one, instead of half a minute. */
const PATIENCE_MS = 8000;

export const nameOf = ({ moduleId }: TestSpecification): string => relative(ROOT, moduleId);

class AsGiven extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files;
  }
}

function outcomeOf(file: TestSpecification, module: TestModule): FileOutcome {
  const tests = [...module.children.allTests()].flatMap((test): TestOutcome[] => {
    const { state, errors } = test.result();
    if (state !== 'passed' && state !== 'failed') return [];
    const { flaky, duration = 0 } = test.diagnostic() ?? {};
    const reached = test.meta().reached ?? [];
    const error = errors?.[0]?.message.split('\n')[0]?.slice(0, 80) ?? '';
    const { id, fullName: name } = test;
    return [{ id, name, state: flaky ? 'second-try' : state, error, durationMs: duration, reached }];
  });
  return { file, hasFailed: module.state() === 'failed', reachedOutsideTests: module.meta().reached ?? [], tests };
}

export class TestRunner {
  readonly #vitest: Vitest;
  readonly #reporter: Reporter;

  private constructor(vitest: Vitest, reporter: Reporter) {
    this.#vitest = vitest;
    this.#reporter = reporter;
  }

  static async start(code: ReadonlyMap<string, string>, workers: number): Promise<TestRunner> {
    const serveMutants = {
      name: 'mutants',
      enforce: 'pre',
      load: (id: string) => code.get(relative(ROOT, id)),
    } as const;
    const boundLoops = {
      name: 'bounded-loops',
      transform: (source: string, id: string) =>
        PRODUCT_SOURCE.test(relative(ROOT, id)) ? { code: withBoundedLoops(source), map: null } : undefined,
    };
    const projects = PROJECTS.filter(({ name }) => IN_PROCESS.includes(name)).map((project, groupOrder) => ({
      extends: false as const,
      plugins: [serveMutants, boundLoops],
      test: {
        ...project,
        sequence: { groupOrder },
        setupFiles: [join(import.meta.dirname, 'switch.ts'), ...project.setupFiles],
        env: { ...('env' in project && project.env), BASCULE_TEST_WAIT: String(PATIENCE_MS) },
        expect: { poll: { timeout: PATIENCE_MS } },
        retry: 1,
        // Only Vite's runner loads files through the plugin above.
        experimental: { viteModuleRunner: true },
        // That cache knows a file by what is on disk, and would serve it without its mutants.
        fsModuleCache: false,
        maxWorkers: workers,
      },
    }));
    const reporter: Reporter = {};
    const vitest = await createVitest({
      config: false,
      root: ROOT,
      watch: false,
      cache: false,
      fsModuleCache: false,
      update: 'none',
      projects,
      globalSetup: ['test/support/setup/memory-disk.ts', 'test/support/setup/compile-cache.ts'],
      sequence: { sequencer: AsGiven },
      reporters: [reporter],
    });
    await vitest.standalone();
    return new TestRunner(vitest, reporter);
  }

  /** Returns the test files whose path contains one of the filters, or all of them. */
  async findFiles(filters: string[]): Promise<TestSpecification[]> {
    const files = await this.#vitest.globTestSpecifications(filters);
    return files.filter((file) => !nameOf(file).startsWith(GENERATED));
  }

  /** Runs the files in this order, in new processes which they share. Returns those that ended before it was stopped. */
  async run(
    selections: readonly Selection[],
    switches: Partial<Switches>,
    stopsAfter: (outcome: FileOutcome) => boolean = () => false,
  ): Promise<FileOutcome[]> {
    if (selections.length === 0) return [];
    const outcomes: FileOutcome[] = [];
    let stopping: Promise<void> | undefined;
    this.#reporter.onTestModuleEnd = (module) => {
      const own = selections.find(({ file }) => file.taskId === module.id);
      if (!own || stopping) return;
      const outcome = outcomeOf(own.file, module);
      outcomes.push(outcome);
      if (stopsAfter(outcome)) stopping = this.#vitest.cancelCurrentRun('test-failure');
    };
    this.#vitest.provide('switches', { watched: [], always: [], firstTry: {}, ...switches });
    await this.#vitest.runTestSpecifications(
      selections.map(({ file, tests }) =>
        file.project.createSpecification(file.moduleId, tests && { testIds: [...tests] }),
      ),
    );
    await stopping;
    return outcomes;
  }

  close(): Promise<void> {
    return this.#vitest.close();
  }
}
