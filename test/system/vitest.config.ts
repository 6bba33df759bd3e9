import { defineConfig } from 'vitest/config';
import { patience, retry, Shaky } from '../setup/shaky.ts';

/** The slow suites: crash harness, browser, clean install, PostgreSQL take-over, and what goes through every case. */
export default defineConfig({
  test: {
    root: new URL('../..', import.meta.url).pathname,
    include: [
      ...['test/system/**/*.test.ts', 'test/fuzz/**/*.test.ts', 'test/**/*.slow.test.ts'],
      // The everyday suite runs these on SQLite alone, and with fewer entries.
      ...[
        'test/adapters/store/{store,requests,messages}.test.ts',
        'test/audit/chain.test.ts',
        'test/released/store.test.ts',
      ],
    ],
    env: { BASCULE_THOROUGH: '1' },
    globalSetup: ['test/setup/compile-cache.ts'],
    setupFiles: ['test/setup/fixed-moment.ts', 'test/setup/seed.ts', 'test/setup/no-garbled-text.ts'],
    retry,
    expect: patience,
    reporters: ['default', new Shaky()],
    testTimeout: 300_000,
    hookTimeout: 120_000,
    // Most wait for processes of their own. Those that change the machine wait for each other (system/node/real-node.ts).
    maxWorkers: 2,
  },
});
