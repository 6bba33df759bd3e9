import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { EarlyFailures } from './support/setup/early-failures.ts';
import { IS_FULL_RUN } from './support/setup/extent.ts';
import { FlakyTests, pollTimeout, retry } from './support/setup/flaky-tests.ts';
import { LongestFirst } from './support/setup/longest-first.ts';
import { ShortReport } from './support/setup/short-report.ts';
import { SlowestFiles } from './support/setup/slowest-files.ts';
import { filesThatWait } from './support/setup/turns.ts';
import { TOOLS_FOLDER } from './support/tools/install.ts';

const MINUTE = 60_000;
const root = new URL('..', import.meta.url).pathname;

// The seed is drawn once for the whole run and printed, so that any failure can be repeated.
if (process.env['BASCULE_SEED'] === 'random') {
  process.env['BASCULE_SEED'] = String(randomInt(1e9));
  console.log(`Repeat this run with BASCULE_SEED=${process.env['BASCULE_SEED']}`);
}

/** These wait for real daemons to notice a failure, which takes minutes. */
const REAL_DAEMONS = 'test/system/systems/{ceph,external-ceph,vpn,kubernetes}.test.ts';

/** The everyday tests run these on SQLite alone, and with fewer entries. */
const ALSO_ON_POSTGRES = ['test/adapters/store/*.test.ts', 'test/src/core/store/audit-check.test.ts'];

/** `.ci/run` names the tree at a landing, where the dearest files take turns. */
const WAITING = filesThatWait(process.env['BASCULE_TREE']);

const onLoopback = {
  root,
  setupFiles: [
    'once-per-process',
    'fixed-moment',
    'seed',
    'no-garbled-text',
    'no-harm',
    'field-checks',
    'opened-details',
    'card-shapes',
  ].map((name) => `test/support/setup/${name}.ts`),
  retry,
  expect: pollTimeout,
  // Files share a process, since loading the bot costs more than most files do. So a test leaves nothing behind.
  isolate: false,
  // Node loads the sources itself, as it does for the bot. That is faster than Vite's runner, and no test mocks a module.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Tests wait for the network half of their time. A worker takes up to a gigabyte and a half.
  maxWorkers: Math.min(2 * availableParallelism(), 8),
  // These only end a test that hangs, since every wait has a limit of its own. A busy machine is ten times as slow,
  // and at full size a property test tries ten times as many inputs.
  testTimeout: 7 * MINUTE,
  hookTimeout: 7 * MINUTE,
};

/** Attacks and system tests are without this setup file, and so all their calls use the wire. */
const withDirectReads = { setupFiles: [...onLoopback.setupFiles, 'test/support/setup/direct-reads.ts'] };

const slow = {
  ...onLoopback,
  env: { BASCULE_THOROUGH: '1' },
  // A sample of stories is one test, and needs several minutes on a slow machine.
  testTimeout: (IS_FULL_RUN ? 60 : 20) * MINUTE,
};

export const PROJECTS = [
  {
    ...onLoopback,
    ...withDirectReads,
    name: 'everyday',
    // Few of these wait, and each worker has to load the whole bot.
    maxWorkers: Math.min(availableParallelism(), 8),
    include: ['test/**/*.test.ts'],
    exclude: ['test/{system,attacks,fuzz/input}/**', 'test/**/*.slow.test.ts'],
  },
  { ...onLoopback, name: 'attacks', include: ['test/attacks/**/*.attack.test.ts'] },
  {
    ...slow,
    ...withDirectReads,
    name: 'slow',
    include: ['test/**/*.slow.test.ts', 'test/fuzz/input/**/*.test.ts', ...ALSO_ON_POSTGRES],
    exclude: [...WAITING],
  },
  {
    ...slow,
    name: 'system',
    include: ['test/system/**/*.test.ts'],
    exclude: ['test/system/emulated-node/**', ...(IS_FULL_RUN ? [] : [REAL_DAEMONS]), ...WAITING],
    // These start processes of their own. Those that change the machine wait for each other (system/node/real-node.ts).
    isolate: true,
    // .ci/run repeats a failed file as a whole.
    retry: 0,
    maxWorkers: 3,
  },
  {
    root,
    name: 'node',
    include: ['test/system/emulated-node/**/*.test.ts'],
    globalSetup: ['test/system/emulated-node/global-setup.ts'],
    setupFiles: [
      'test/support/setup/no-garbled-text.ts',
      'test/support/setup/no-harm.ts',
      'test/support/setup/opened-details.ts',
    ],
    // Where the CPU is emulated, two calls at once trip the program's own time limits.
    fileParallelism: false,
    expect: pollTimeout,
    env: { BASCULE_TEST_WAIT: process.env['BASCULE_TEST_WAIT'] ?? String(4 * MINUTE) },
    testTimeout: 15 * MINUTE,
    hookTimeout: 15 * MINUTE,
  },
];

/** The scripts of package.json choose among the projects, which run one after the other. */
export default defineConfig({
  test: {
    root,
    globalSetup: ['test/support/setup/memory-disk.ts', 'test/support/setup/compile-cache.ts'],
    reporters: [new ShortReport(), new SlowestFiles(), IS_FULL_RUN ? new EarlyFailures() : new FlakyTests()],
    sequence: { sequencer: LongestFirst },
    coverage: {
      provider: 'custom',
      customProviderModule: `${TOOLS_FOLDER}/node_modules/@vitest/coverage-v8/dist/index.js`,
      include: ['{src,handlers,policies,adapters}/**/*.ts'],
      exclude: ['adapters/web/page/**', 'test/**'],
      reporter: ['text-summary', 'html', 'json'],
    },
    projects: PROJECTS.map((project, groupOrder) => ({
      extends: false,
      test: { ...project, sequence: { groupOrder } },
    })),
  },
});
